/* The nodes of one host may have seen different splits.  A replica that has missed one is split now. */
#include <stdlib.h>

#include "base/mem.h"
#include "rescue/rescue_impl.h"

/* A group keeps its first key for life, so there is at most one. */
static const struct rescue_group *group_from(const struct rescue *r, uint64_t table, struct bytes key)
{
	for (const struct rescue_group *g = r->group; g < r->group + r->ngroups; g++)
		if (group_table(g->g) == table && bytes_eq(group_low(g->g), key))
			return g;
	return NULL;
}

/*
 * The last key within the replica at which a group begins or ends; empty if there is none.
 * *fills: no group begins at one of these keys.
 */
static struct bytes last_bound(const struct rescue *r, const struct group *replica, bool *fills)
{
	struct bytes last = BYTES_NONE;

	*fills = false;
	for (const struct rescue_group *g = r->group; g < r->group + r->ngroups; g++) {
		const struct bytes bounds[] = { group_low(g->g), group_high(g->g) };

		for (size_t i = 0; group_table(g->g) == group_table(replica) && i < ARRAY_LEN(bounds); i++) {
			if (bytes_cmp(bounds[i], group_low(replica)) <= 0 || !group_in_range(replica, bounds[i]))
				continue;
			*fills |= group_from(r, group_table(replica), bounds[i]) == NULL;
			if (bytes_cmp(bounds[i], last) > 0)
				last = bounds[i];
		}
	}
	return last;
}

/* A child that another node has is more advanced there.  Any other becomes a group, with its parent's losses. */
static bool split_replica(struct rescue *r, struct rescue_group parent, struct bytes key)
{
	const struct rescue_group *known = group_from(r, group_table(parent.g), key);
	struct rescue_group child = parent;

	child.id = known != NULL ? known->id : ++r->last.group;
	if (!survivor_split(parent.on, parent.g, child.id, key))
		return false;
	r->has_split = true;
	if (known == NULL) {
		child.g = replica_find(child.on->node, child.id);
		child.lost = holes_hold(parent.lost);
		child.outdated = holes_hold(parent.outdated);
		MEM_PUSH(r->group, r->ngroups, child);
	}
	return true;
}

/* A spare is split only for keys that no group has.  One with holes cannot be. */
static bool catch_up(struct rescue *r, struct rescue_group replica, bool is_spare)
{
	struct bytes key;
	bool fills;

	replica.g = replica_find(replica.on->node, replica.id);
	if (is_spare && repair_state(replica.g) != MSG_DAMAGE_NONE)
		return true;
	while ((key = last_bound(r, replica.g, &fills)).n > 0 && (fills || !is_spare))
		if (!split_replica(r, replica, key))
			return false;
	return true;
}

struct candidate {
	struct rescue_group replica;
	bool is_spare;
};

static int latest_first(const void *a, const void *b)
{
	const struct candidate *x = a, *y = b;

	return mem_order_u64(&y->replica.slot, &x->replica.slot);
}

/* A child's log continues that of its parent.  So of the replicas with some key, the highest slot is the latest. */
bool rescue_splits_repeat(struct rescue *r)
{
	size_t n = 0, catalogue = (size_t)(r->catalogue - r->group);
	struct candidate *all = mem_new((r->ngroups + r->nspares) * sizeof *all);
	bool ok = true;

	for (size_t i = 0; i < r->ngroups; i++)
		all[n++] = (struct candidate){ r->group[i], false };
	for (size_t i = 0; i < r->nspares; i++)
		all[n++] = (struct candidate){ r->spare[i], true };
	qsort(all, n, sizeof *all, latest_first);
	for (size_t i = 0; ok && i < n; i++)
		ok = catch_up(r, all[i].replica, all[i].is_spare);
	r->catalogue = &r->group[catalogue];
	free(all);
	return ok;
}
