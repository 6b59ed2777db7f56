#include "balance/split_turns.h"

#include "base/mem.h"
#include "catalogue/changes.h"
#include "nodes/replicas.h"

/* The splits that share a table or a node with one group. */
struct turns {
	const struct autoadmin *a;
	const struct autoadmin_table *owner;
	const struct replica_report *s; /* NULL: no node has reported the group */
	unsigned of_table, of_member[PX_MEMBERS_MAX];
};

static struct turns turns_of(const struct autoadmin *a, const struct autoadmin_table *t, uint64_t group)
{
	const struct autoadmin_table *owner = state_owner(a, t, NULL);

	return (struct turns){ .a = a, .owner = owner != NULL ? owner : t, .s = replicas_newest(a, group) };
}

static bool is_of_table(const struct autoadmin_split *split, const struct autoadmin_table *owner)
{
	for (size_t i = 0; i < owner->indexes.n; i++)
		if (bytes_eq(split->name, owner->indexes.v[i].table))
			return true;
	return bytes_eq(split->name, owner->t.name);
}

static void count(struct turns *c, const struct autoadmin_split *split)
{
	const struct replica_report *other = replicas_newest(c->a, split->group);

	c->of_table += is_of_table(split, c->owner);
	for (uint32_t i = 0; c->s != NULL && other != NULL && i < c->s->nmembers; i++)
		c->of_member[i] += replicas_has_member(other, c->s->member[i]);
}

/* Is less than one of `shares` equal shares of the turns taken? */
static bool has_turn(const struct turns *c, unsigned shares)
{
	for (size_t i = 0; i < PX_MEMBERS_MAX; i++)
		if (c->of_member[i] >= SPLIT_TURNS_OF_NODE / shares)
			return false;
	return c->of_table < CHANGES_SPLITS_MAX / shares;
}

bool split_turns_may_queue(const struct autoadmin *a, const struct autoadmin_table *t, uint64_t group,
                           enum split_reason reason)
{
	const struct autoadmin_split *const lists[] = { a->split_rows->pending, a->split_rows->queued };
	struct turns all = turns_of(a, t, group), warm = all;

	for (size_t i = 0; i < ARRAY_LEN(lists); i++)
		for (const struct autoadmin_split *s = lists[i]; s != NULL; s = s->next) {
			if (s->group == group)
				return false;
			count(&all, s);
			if (s->reason == SPLIT_WARM || s->reason == SPLIT_UNKNOWN)
				count(&warm, s);
		}
	return has_turn(&all, 1) && (reason != SPLIT_WARM || has_turn(&warm, 2));
}

bool split_turns_may_begin(const struct autoadmin *a, const struct autoadmin_table *t, uint64_t group)
{
	struct turns all = turns_of(a, t, group);

	for (const struct autoadmin_split *s = a->split_rows->pending; s != NULL; s = s->next)
		count(&all, s);
	for (const struct autoadmin_split *s = a->split_rows->queued; s != NULL; s = s->next)
		if (s->child != 0)
			count(&all, s);
	return has_turn(&all, 1);
}
