/*
 * The size limit of an item collection: the items of one partition key and their rows in local indexes
 * (ItemCollectionSizeLimitExceededException).  Sizes are not tracked per partition key.  A partition that exceeds the
 * limit is split until it has a single partition key; then its size is that of the item collection.  After a split
 * nothing is refused until the store has counted the remaining rows.
 */
#include "service/service_impl.h"

#include <string.h>

#include "data/key.h"
#include "store/system_row.h"

#define DELETED_MAX 4000u /* that a write passes to find an end of the group */

/*
 * No item of the group is before the collection of `key`; last: none is behind it.  False, too, if many deleted items
 * hide that.
 */
static bool ends_with(struct node *n, struct group *g, struct bytes key, bool last)
{
	struct row_iter m;
	unsigned deleted = 0;
	bool same = false;

	row_iter_open(&m, n, g, last ? group_high(g) : group_low(g), BYTES_NONE, last, group_chosen(g));
	while (deleted < DELETED_MAX && row_iter_next_or_tombstone(&m)) {
		if (!m.image.found)
			deleted += m.deleted ? STORE_STEP_TOMBSTONES : 1;
		if (system_row_is(m.key) || !group_in_range(g, m.key))
			continue;
		same = m.key.n > KEY_HASH_N && memcmp(m.key.p, key.p, KEY_HASH_N) == 0;
		if (same || m.image.found)
			break;
	}
	row_iter_close(&m);
	return same;
}

bool collection_is_full(struct node *n, struct group *g, const struct index_set *set, struct bytes key)
{
	return set->locals > 0 && !group_stored(g)->estimated &&
	       exec_group_bytes(g, set) >= service_of(n)->opt.collection_bytes && ends_with(n, g, key, false) &&
	       ends_with(n, g, key, true);
}
