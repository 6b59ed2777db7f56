#include "api/api_member.h"

/* clang-format off */
const struct api_member_info api_members[API_MEMBERS_N] = {
	[API_NO_MEMBER] = { "", 0, API_KIND_OWN },
#define M(id, name, kind) [API_##id] = { name, sizeof name - 1, API_KIND_##kind },
	API_MEMBERS(M)
#undef M
};
/* clang-format on */

const char *api_member_name(enum api_member m)
{
	return api_members[m].name;
}

enum api_member api_member_find(struct bytes name)
{
	size_t lo = 1, hi = API_MEMBERS_N;

	while (lo < hi) {
		size_t mid = lo + (hi - lo) / 2;
		int c = bytes_cmp((struct bytes){ (const uint8_t *)api_members[mid].name, api_members[mid].n }, name);

		if (c == 0)
			return (enum api_member)mid;
		if (c < 0)
			lo = mid + 1;
		else
			hi = mid;
	}
	return API_NO_MEMBER;
}

bool api_member_in(const uint16_t *list, enum api_member m)
{
	while (*list != API_NO_MEMBER && (*list & ~API_REQUIRED) != (int)m)
		list++;
	return *list != API_NO_MEMBER;
}
