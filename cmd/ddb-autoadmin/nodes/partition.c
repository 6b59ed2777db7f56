#include "nodes/partition.h"

bool partition_from_message(const struct msg_partition *m, struct autoadmin_partition *out)
{
	struct bytes rest = m->members, part;

	*out = (struct autoadmin_partition){ .group = m->group, .low = m->low, .high = m->high, .ballot = m->ballot };
	while (msg_list_next(&rest, &part)) {
		struct msg_member one;

		if (out->nmembers == PX_MEMBERS_MAX || !msg_get_member(part, &one, MSG_VERSION))
			return false;
		out->member[out->nmembers++] = one.replica;
	}
	return rest.n == 0 && out->nmembers > 0;
}
