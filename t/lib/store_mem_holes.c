/* The holes of store_mem.  It keeps the whole rows beside what damage has left, and so can judge each mend. */
#include <stdlib.h>

#include "cmd/ddb-node/store/change_log_id.h"
#include "item/item.h"
#include "store_mem_impl.h"

static void put_remains(struct state *s, struct bytes key, struct bytes row)
{
	s->remains = rowtree_put(s->remains, key, row, &(struct rowtree_change){ 0 });
}

/* Half of the rows of `of` in the range vanish, or else come back. */
static void spoil_rows(struct state *s, const struct rowtree *of, struct hole range, bool vanish, struct dice *dice)
{
	struct rowtree_walk walk;
	struct bytes key, row;

	rowtree_seek(of, range.from, false, &walk);
	while (rowtree_next(&walk, &key, &row) && bytes_within(key, range.from, range.until))
		if (dice_chance(dice, 500))
			put_remains(s, key, vanish ? BYTES_NONE : row);
}

bool store_mem_hole(struct store_mem *m, uint64_t group, struct hole range, uint64_t seed)
{
	struct group *g = store_mem_find(m, group);
	struct dice dice;
	struct state *s;

	if (g == NULL || !g->there || !store_mem_settle(m, g) || store_mem_last(g)->meta.applied == 0)
		return false;
	s = store_mem_last(g);
	if (s->holes == NULL) {
		rowtree_release(s->remains);
		s->remains = rowtree_hold(s->root);
	}
	holes_add(&s->holes, range);
	dice_init(&dice, seed);
	spoil_rows(s, s->root, range, true, &dice);
	spoil_rows(s, g->former, range, false, &dice);
	if (m->events.holed != NULL)
		m->events.holed(m->events.arg, group);
	return true;
}

bool store_mem_has_holes(const struct store_mem *m)
{
	for (const struct group *g = m->groups; g != NULL; g = g->hh.next)
		if (g->n > 0 && g->states[0].holes != NULL)
			return true;
	return false;
}

bool store_mem_is_holed(const struct store_mem *m, uint64_t group)
{
	const struct group *g = store_mem_find(m, group);

	return g != NULL && g->n > 0 && g->states[0].holes != NULL;
}

void store_mem_holes_split(struct state *parent, struct state *child, struct bytes at)
{
	struct rowtree *all = parent->remains;

	if (parent->holes == NULL)
		return;
	if (child != NULL) {
		child->remains = rowtree_cut(all, at, BYTES_NONE, true);
		child->holes = holes_hold(parent->holes);
		holes_remove(&child->holes, (struct hole){ BYTES_LIT("\1"), at });
		child->inherited = holes_hold(parent->inherited);
	}
	parent->remains = rowtree_cut(all, BYTES_NONE, at, false);
	rowtree_release(all);
	holes_remove(&parent->holes, (struct hole){ .from = at });
}

/* Change records are equal although their headers differ: a replica may not know which record came before one. */
static bool is_same_row(struct bytes a, struct bytes b, bool changes)
{
	struct cur x = cur_of(a), y = cur_of(b);
	struct item_head head;

	return bytes_eq(a, b) || (changes && item_head_get(&x, &head) && item_head_get(&y, &head) &&
	                          bytes_eq(cur_rest(&x), cur_rest(&y)));
}

/* Has b all rows that a has outside the holes? */
static bool includes(const struct rowtree *a, const struct rowtree *b, const struct holes *holes, bool changes)
{
	struct rowtree_walk walk;
	struct bytes key, row;

	rowtree_seek(a, BYTES_NONE, false, &walk);
	while (rowtree_next(&walk, &key, &row)) {
		const struct rowtree *other = rowtree_find(b, key);

		if (!holes_have(holes, key) && (other == NULL || !is_same_row(rowtree_row(other), row, changes)))
			return false;
	}
	return true;
}

bool store_mem_has_same_rows(const struct store_mem *a, const struct store_mem *b, uint64_t group)
{
	const struct state *x = store_mem_last(store_mem_find(a, group)), *y = store_mem_last(store_mem_find(b, group));
	struct holes *unknown = holes_hold(x->inherited);
	bool same;

	for (size_t i = 0; y->inherited != NULL && i < y->inherited->n; i++)
		holes_add(&unknown, y->inherited->v[i]);
	same = includes(x->root, y->root, unknown, false) && includes(y->root, x->root, unknown, false);
	holes_drop(unknown);
	return same;
}

/* Makes the rows of `to` in the range equal to those of `from`. */
static void copy_range(struct rowtree **to, const struct rowtree *from, struct hole range)
{
	struct rowtree *before = rowtree_hold(*to);
	const struct rowtree *both[] = { before, from };
	struct rowtree_walk walk;
	struct bytes key, row;

	for (size_t i = 0; i < 2; i++) {
		rowtree_seek(both[i], range.from, false, &walk);
		while (rowtree_next(&walk, &key, &row) && bytes_within(key, range.from, range.until))
			*to = rowtree_put(*to, key, i == 0 ? BYTES_NONE : row, &(struct rowtree_change){ 0 });
	}
	rowtree_release(before);
}

/* This store never had the right rows of an inherited hole, so it takes the mend on trust.  The simulator's oracle judges it. */
static void trust_mend(struct state *s, struct hole range)
{
	for (size_t i = 0; i < s->inherited->n; i++) {
		struct hole part = range;

		if (holes_intersect(&part, s->inherited->v[i]))
			copy_range(&s->root, s->remains, part);
	}
	holes_remove(&s->inherited, range);
	rowtree_count(s->root, &s->meta);
}

/* The mend of a change log may bring the records of a batch that is under way. */
void store_mem_holes_mend(void *ctx, struct store_batch *b, struct hole range)
{
	struct store_mem *m = ctx;
	struct group *g = store_mem_find(m, b->group);
	struct state *s;

	store_mem_push(m, g);
	s = store_mem_last(g);
	for (size_t i = 0; i < b->n; i++)
		put_remains(s, b->rows[i].key, b->rows[i].row);
	holes_remove(&s->holes, range);
	if (s->inherited != NULL) {
		trust_mend(s, range);
		store_counted(&g->reported, &s->meta);
	}
	m->reads.mends++;
	m->reads.wrong_mends += !includes(s->root, s->remains, s->holes, change_log_id_group(b->group) > 0) ||
	                        (change_log_id_group(b->group) == 0 && !includes(s->remains, s->root, s->holes, false));
	store_mem_miss_unblock(m);
	if (s->holes == NULL)
		store_mem_store(m).ops->checkpoint(m, b->group);
	free(b->rows);
	buf_fini(&b->memory);
	free(b);
}
