/* Tells another replica how a range of its keys differs from ours. */
#include <sys/param.h>

#include "replica/repair/repair_impl.h"
#include "store/change_log_id.h"
#include "store/retained_id.h"

struct comparison {
	const struct msg_repair_ask *ask;
	struct bytes have;     /* the rest of ask->have, */
	struct msg_row theirs; /* after this row; key.n = 0: there is none left */
	bool whole_entries;
	uint64_t slot, origin; /* these four as in msg_repair_told */
	struct buf until, rows;
};

static void next_of_theirs(struct comparison *c)
{
	struct bytes part;

	if (!msg_list_next(&c->have, &part) || !msg_get_row(part, &c->theirs, MSG_VERSION))
		c->theirs.key = BYTES_NONE;
}

/* A lost tombstone has brought these rows back.  key.n = 0: the end of all keys. */
static void delete_theirs_before(struct comparison *c, struct bytes key)
{
	for (; c->theirs.key.n > 0 && bytes_within(c->theirs.key, BYTES_NONE, key); next_of_theirs(c))
		MSG_LIST_PUT(&c->rows, row, (&(struct msg_row){ c->theirs.key, BYTES_NONE }), MSG_VERSION);
}

static void compare_row(struct comparison *c, struct bytes key, struct bytes row)
{
	uint8_t hash[ROW_PATCH_HASH_BYTES];
	bool same = false;

	delete_theirs_before(c, key);
	if (bytes_eq(c->theirs.key, key)) {
		same = bytes_eq(c->theirs.value, row_patch_hash(row, hash));
		next_of_theirs(c);
	}
	if (!same)
		MSG_LIST_PUT(&c->rows, row, (&(struct msg_row){ key, row }), MSG_VERSION);
}

/*
 * A version before 11 cannot put the change records of one entry together from several responses, so for it they stay
 * together.  They may then exceed the size of a frame.
 */
static bool ends_part(struct comparison *c, struct bytes key, uint64_t *last_time, bool full)
{
	uint64_t before = *last_time;
	struct system_key first;

	if (c->whole_entries) {
		*last_time = change_log_time(change_log_position(key));
		first = change_log_key(*last_time, 0);
		key = system_row_view(&first);
		full &= *last_time != before;
	}
	if (full)
		buf_set(&c->until, key);
	return full;
}

static enum msg_repair_has compare_range(struct node *n, struct comparison *c, uint64_t store, struct hole range)
{
	const struct hole *ours = holes_next(n->store.ops->holes(n->store.ctx, store), range.from);
	struct store_meta meta = { .applied = 0 };
	struct store_cursor *rows;
	struct bytes key, row;
	uint64_t time = 0;
	size_t bytes = 0;

	if (ours != NULL && holes_reached(ours, range.from, false)) {
		buf_set(&c->until, ours->until);
		return MSG_REPAIR_LACKS;
	}
	holes_intersect(&range, (struct hole){ .until = ours != NULL ? ours->from : BYTES_NONE });
	rows = n->store.ops->remains(n->store.ctx, store, range, &meta);
	c->slot = meta.applied;
	c->origin = c->ask->changes ? 0 : wire_origin((struct bytes){ meta.config, meta.config_bytes });
	buf_set(&c->until, range.until);
	if (rows == NULL || meta.applied < c->ask->slot) {
		n->store.ops->close(rows);
		return MSG_REPAIR_BEHIND;
	}
	next_of_theirs(c);
	while (n->store.ops->step(rows, &key, &row) && bytes_within(key, range.from, range.until) &&
	       !ends_part(c, key, &time, bytes >= 2 * (size_t)n->opt.snapshot_bytes)) {
		bytes += row.n > 0 ? key.n + row.n : STORE_STEP_BYTES;
		if (row.n > 0)
			compare_row(c, key, row);
	}
	delete_theirs_before(c, buf_view(&c->until));
	n->store.ops->close(rows);
	return MSG_REPAIR_ROWS;
}

static bool is_before_end_of(struct bytes key, uint64_t time)
{
	struct system_key end = change_log_key(time + 1, 0);

	return bytes_cmp(key, system_row_view(&end)) < 0;
}

/* Replicas have the same records, but in different segments.  An answer is about one of ours. */
static enum msg_repair_has compare_changes(struct node *n, struct group *g, struct comparison *c, struct hole range)
{
	const struct change_log *h = &g->change_log;
	uint64_t after = change_log_before_key(range.from);
	struct change_log_gap gap;
	struct system_key end, last;
	size_t i = 0;

	/* Two replicas that lack the old image for the same entry must not wait for each other. */
	if (!is_before_end_of(range.from, g->submitted.clock) &&
	    is_before_end_of(range.from, repair_changes_stalled_time(n, g)))
		return MSG_REPAIR_LACKS;
	if (!is_before_end_of(range.from, g->meta.clock))
		return g->meta.applied < g->chosen ? MSG_REPAIR_LATER : MSG_REPAIR_BEHIND;
	if (!change_log_is_ready(n, g) || h->n == 0 || is_before_end_of(range.from, h->v[0].begin))
		return MSG_REPAIR_LACKS;
	if (change_log_gap_after(n, g, after, &gap) && !gap.is_hole) {
		if (gap.after <= after)
			return MSG_REPAIR_LACKS;
		end = change_log_key_at(gap.after + 1);
		holes_intersect(&range, (struct hole){ .until = system_row_view(&end) });
	}
	while (i + 1 < h->n && !is_before_end_of(range.from, h->v[i].newest))
		i++;
	last = change_log_key(MIN(i + 1 < h->n ? h->v[i].newest : UINT64_MAX, g->meta.clock) + 1, 0);
	holes_intersect(&range, (struct hole){ .until = system_row_view(&last) });
	return compare_range(n, c, change_log_id(g->id, h->v[i].number), range);
}

/*
 * The newest rows that are intact at the beginning of the range respond: the replica's own, or retained ones.  Retained
 * rows respond only as far as all newer ones have a hole, or they would hide the intact rows behind that hole.
 */
static enum msg_repair_has compare_rows(struct node *n, const struct group *g, struct comparison *c, struct hole range)
{
	struct hole lacked = { .from = range.from };
	uint64_t store = g->id;

	for (uint32_t left = store_retained(&n->store, g->id);; store = retained_id(g->id, --left)) {
		const struct holes *holes = n->store.ops->holes(n->store.ctx, store);

		if (!holes_have(holes, range.from)) {
			holes_intersect(&range, lacked);
			return compare_range(n, c, store, range);
		}
		holes_intersect(&lacked, *holes_next(holes, range.from));
		if (left == 0)
			break;
	}
	buf_set(&c->until, lacked.until);
	return MSG_REPAIR_LACKS;
}

static enum msg_repair_has compare(struct node *n, struct group *g, struct comparison *c)
{
	struct hole range = { c->ask->key, c->ask->until };

	c->slot = g != NULL ? g->meta.applied : 0;
	if (g == NULL || g->state.phase != PHASE_RUNNING)
		return MSG_REPAIR_LATER;
	if (group_is_rowless(g))
		return MSG_REPAIR_LACKS;
	attempt_reads(n, g);
	if (c->ask->changes)
		return compare_changes(n, g, c, range);
	if (g->meta.applied < c->ask->slot && g->chosen >= c->ask->slot && g->repair == NULL)
		return MSG_REPAIR_LATER; /* it only has to apply what it has */
	return compare_rows(n, g, c, range);
}

/*
 * A member that has missed a change of the configuration does not know all its sources, so it must not conclude that
 * rows are lost.  Its leader will bring it up to date.  A version before 11 does not say which configuration it knows.
 */
static bool misses_sources(const struct node *n, const struct group *g, const struct msg_repair_ask *m)
{
	return m->config_slot < g->config.slot && px_is_member(&g->config, m->from) &&
	       sources_understands(n, m->from, MSG_entries_want);
}

void repair_on_ask(struct node *n, struct bytes body)
{
	struct msg_repair_ask m;
	struct comparison c = { .ask = &m };
	enum msg_repair_has has;
	struct buf b = { 0 };
	struct group *g;

	if (!msg_get_repair_ask(body, &m, MSG_VERSION) || m.to != n->self || m.from == 0 ||
	    !bytes_within(m.key, BYTES_NONE, m.until))
		return;
	g = replica_find(n, m.group);
	c.have = m.have;
	c.whole_entries = m.changes && !sources_understands(n, m.from, MSG_entries_want);
	has = compare(n, g, &c);
	if (has == MSG_REPAIR_LACKS && misses_sources(n, g, &m))
		has = MSG_REPAIR_LATER;
	if ((has == MSG_REPAIR_LATER || has == MSG_REPAIR_BEHIND) && g != NULL && group_is_started(g))
		group_hurry(n, g);
	msg_put_repair_told(&b,
	                    &(struct msg_repair_told){ m.group, n->self, m.from, m.id, (uint8_t)has, c.slot,
	                                               buf_view(&c.until), buf_view(&c.rows), c.origin },
	                    MSG_VERSION);
	if (!attempt_missed(n) && !c.rows.over)
		turn_send(n, m.from, MSG_repair_told, buf_view(&b), 0);
	buf_fini(&b);
	buf_fini(&c.until);
	buf_fini(&c.rows);
}
