/* Applies the writes of peers to a group of a global table, and moves its time and its horizon. */
#include <stdlib.h>

#include "base/mem.h"
#include "data/capacity.h"
#include "item/item_build.h"
#include "service/global/global_impl.h"
#include "service/index/index_stream.h"
#include "service/index/indexes.h"
#include "service/mutation.h"

static uint64_t later(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/* --- the request -------------------------------------------------------------------------------------------------- */

struct incoming { /* a row of the request */
	struct bytes key, item;
	struct item_version version;
	uint64_t written;
	size_t at; /* its place in the request */
	struct image old;
};

struct replicating {
	const struct global_request *q;
	struct mutation mutation;
	struct horizon horizon;
	bool repair;
	uint64_t sender_wall; /* UINT64_MAX: unknown */
	uint32_t cap;         /* that the rows are charged to; 0: none */
	struct incoming row[ENTRY_OPS_MAX];
	uint8_t outcome[ENTRY_OPS_MAX]; /* in the order of the request */
	size_t n;
	uint64_t depends;                       /* the newest slot that an outcome depends on */
	uint64_t after;                         /* the entries must be later */
	uint64_t units, index_units[INDEX_MAX]; /* the latter as mutation.set->v */
	struct buf scratch;
	struct item_build key_item;
};

/* Is the key the one that the table's schema makes of the item?  For a tombstone the key's own attributes stand in. */
static bool key_fits(struct replicating *w, struct bytes key, struct bytes item)
{
	const struct key_schema *schema = &w->mutation.set->base;
	size_t part;

	if (item.n == 0) {
		item_build_reset(&w->key_item);
		item_build_item(&w->key_item);
		if (!key_attributes(&w->key_item, schema, key) || !item_build_close(&w->key_item))
			return false;
		item = item_build_view(&w->key_item);
	}
	buf_clear(&w->scratch);
	return key_of_item(&w->scratch, service_of(w->q->n)->hasher, schema, item, &part) == KEY_OK &&
	       bytes_eq(buf_view(&w->scratch), key);
}

/* By key, and the highest version of a key first. */
static int by_key(const void *pa, const void *pb)
{
	const struct incoming *a = pa, *b = pb;
	int c = bytes_cmp(a->key, b->key);

	if (c == 0)
		c = item_version_cmp(b->version, a->version);
	return c != 0 ? c : (a->at > b->at) - (a->at < b->at);
}

/* Returns NULL, or what is wrong with the rows. */
static const char *read_rows(struct replicating *w, struct bytes list)
{
	struct msg_global_row m;
	struct bytes raw;

	for (; msg_list_next(&list, &raw); w->n++) {
		if (w->n == ENTRY_OPS_MAX || !msg_get_global_row(raw, &m, MSG_VERSION) || m.time == 0)
			return SERVICE_BAD_REQUEST;
		if (m.item.n > 0 && (!item_check(m.item) || item_size(m.item) > ITEM_BYTES_MAX))
			return "an item is malformed, or too large";
		if (!key_fits(w, m.key, m.item))
			return "a key does not fit its item, or the table's key schema";
		w->row[w->n] = (struct incoming){
			.key = m.key,
			.item = m.item,
			.version = { m.time, m.region, m.item.n == 0 },
			.written = later(m.written, m.time),
			.at = w->n,
		};
	}
	if (list.n > 0 || w->n == 0)
		return SERVICE_BAD_REQUEST;
	qsort(w->row, w->n, sizeof *w->row, by_key);
	return NULL;
}

/* --- one row ------------------------------------------------------------------------------------------------------ */

/*
 * A row takes the group's clock along, and that never goes back.  So it waits while its sender's clock is far ahead.
 * Once that clock is right, nobody can mend the row's time any more, and waiting would only stop replication.
 */
static bool is_ahead(const struct replicating *w, uint64_t time)
{
	uint64_t limit = turn_wall_us(w->q->n) + service_of(w->q->n)->opt.ahead_us_max;

	return time > limit && (w->sender_wall > limit || time > SERVICE_TIME_US_MAX);
}

/*
 * A lock does not matter to an obsolete row, because the transaction cannot lower the item's version.  A row for a key
 * without an item or a tombstone is a late copy unless it is above the horizon: its tombstone may have been swept.
 */
static enum msg_row_outcome judge(struct replicating *w, const struct incoming *row)
{
	struct item_version have = row->old.item_version;

	if (have.time > 0 ? item_version_cmp(row->version, have) <= 0
	                  : !w->repair && row->version.time <= w->horizon.time) {
		w->depends = later(w->depends, later(row->old.slot, have.time > 0 ? 0 : w->horizon.slot));
		return MSG_ROW_OBSOLETE;
	}
	if (row->old.locked)
		return MSG_ROW_LOCKED;
	return is_ahead(w, row->written) ? MSG_ROW_AHEAD : MSG_ROW_APPLIED;
}

/* moves: the row's list of index_change. */
static void charge(struct replicating *w, const struct mutation_item *i, struct bytes moves)
{
	const struct index_set *set = w->mutation.set;
	uint64_t halves = capacity_write_halves(
		later(i->old.n > 0 ? item_size(i->old) : 0, i->new.n > 0 ? item_size(i->new) : 0));
	struct bytes units, raw;
	struct msg_index_units m;

	buf_clear(&w->scratch);
	mutation_units(set, i->old, i->new, &w->scratch);
	units = buf_view(&w->scratch);
	caps_charge(w->q->n, w->q->g, CAPS_WRITE, w->cap, halves + caps_local_halves(set, units), i->key);
	if (w->cap > 0)
		index_stream_pay(w->q->n, w->q->g, w->cap, moves, units);
	w->units += halves / 2;
	while (msg_list_next(&units, &raw) && msg_get_index_units(raw, &m, MSG_VERSION))
		w->index_units[index_set_of(set, m.index) - set->v] += m.units;
}

static void apply(struct replicating *w, const struct incoming *row)
{
	struct mutation_item item = {
		.key = row->key,
		.old = row->old.found ? row->old.item : BYTES_NONE,
		.new = row->item,
		.version = &row->version,
	};

	mutation_item(&w->mutation, &item);
	charge(w, &item, mutation_last_moves(&w->mutation));
	w->after = later(w->after, row->written);
}

/* All are read before any is charged.  False: a stored row is malformed, or a read has missed. */
static bool read_old_images(struct replicating *w)
{
	bool good = true;

	for (struct incoming *row = w->row; row < w->row + w->n; row++)
		good &= image_get(w->q->n, w->q->g, row->key, OVERLAY_NEWEST, &row->old);
	return good;
}

static void decide(struct replicating *w)
{
	struct bytes applied = BYTES_NONE; /* the last key that was; an entry may write a key only once */

	for (const struct incoming *row = w->row; row < w->row + w->n; row++) {
		uint8_t *outcome = &w->outcome[row->at];

		if (!group_in_range(w->q->g, row->key)) {
			*outcome = MSG_ROW_ELSEWHERE;
			continue;
		}
		heat_touch(w->q->n, row->key);
		*outcome = bytes_eq(row->key, applied) ? MSG_ROW_OBSOLETE : (uint8_t)judge(w, row);
		if (*outcome == MSG_ROW_APPLIED) {
			apply(w, row);
			applied = row->key;
		}
	}
}

/* --- all rows ----------------------------------------------------------------------------------------------------- */

static void put_written(struct replicating *w, struct buf *out)
{
	const struct index_set *set = w->mutation.set;

	buf_clear(&w->scratch);
	for (size_t i = 0; i < set->n; i++)
		if (w->index_units[i] > 0)
			MSG_LIST_PUT(&w->scratch, index_units,
			             (&(struct msg_index_units){ set->v[i].id, (uint32_t)w->index_units[i] }),
			             MSG_VERSION);
	msg_put_global_written(out,
	                       &(struct msg_global_written){ { w->outcome, w->n }, w->units, buf_view(&w->scratch) },
	                       MSG_VERSION);
}

static void count(const struct replicating *w)
{
	struct service_metrics *metrics = &service_of(w->q->n)->metrics;

	for (size_t i = 0; i < w->n; i++) {
		metrics_add(&metrics->replicated, w->outcome[i] == MSG_ROW_APPLIED);
		metrics_add(&metrics->obsolete, w->outcome[i] == MSG_ROW_OBSOLETE);
	}
}

/*
 * If only some of several entries can be proposed, the request is refused.  Its repetition finds their rows obsolete.
 */
static void propose(struct replicating *w)
{
	bool any = mutation_any(&w->mutation);
	struct buf body = { 0 };
	enum result r;

	put_written(w, &body);
	r = any ? mutation_propose(&w->mutation, w->after, &w->depends) : RESULT_OK;
	if (r == RESULT_OK) {
		count(w);
		global_ask_answer(w->q, any ? GLOBAL_WHEN_CHOSEN : GLOBAL_WHEN_LEASED, w->depends, buf_view(&body));
	} else {
		global_ask_refuse(w->q, r, NULL);
	}
	buf_fini(&body);
}

static void replicate(struct replicating *w, struct bytes rows)
{
	const char *why = read_rows(w, rows);

	if (why != NULL) {
		global_ask_refuse(w->q, RESULT_INVALID, why);
		return;
	}
	if (!read_old_images(w)) {
		if (!attempt_missed(w->q->n))
			global_ask_refuse(w->q, RESULT_INTERNAL, SERVICE_BAD_ROW);
		return;
	}
	decide(w);
	if (mutation_too_large(&w->mutation))
		global_ask_refuse(w->q, RESULT_INVALID, ITEM_TOO_LARGE);
	else
		propose(w);
}

static void write_rows(const struct global_request *q, struct bytes rows, bool repair, uint64_t sender_wall)
{
	struct replicating w = { .q = q, .cap = q->m.background ? 0 : service_group(q->g)->caps.named[CAPS_WRITE] };

	if (!service_may_write(q->n, q->g, q->conn, q->rid, MSG_global_told, rows))
		return;
	heat_claim(q->n, q->g, HEAT_LEADING);
	w.repair = repair;
	w.sender_wall = sender_wall;
	w.horizon = horizon_of(q->n, q->g);
	item_build_init(&w.key_item);
	mutation_begin(&w.mutation, q->n, q->g);
	w.mutation.apart = true;
	replicate(&w, rows);
	mutation_fini(&w.mutation);
	item_build_fini(&w.key_item);
	for (size_t i = 0; i < w.n; i++)
		buf_fini(&w.row[i].old.row);
	buf_fini(&w.scratch);
}

void global_write_rows(const struct global_request *q)
{
	struct msg_global_write m;

	if (msg_get_global_write(q->m.body, &m, MSG_VERSION))
		write_rows(q, m.rows, m.repair != 0, UINT64_MAX);
	else
		global_ask_refuse(q, RESULT_INVALID, SERVICE_BAD_REQUEST);
}

void global_write_ahead(const struct global_request *q)
{
	struct msg_global_write_ahead m;

	if (msg_get_global_write_ahead(q->m.body, &m, MSG_VERSION))
		write_rows(q, m.rows, false, m.wall);
	else
		global_ask_refuse(q, RESULT_INVALID, SERVICE_BAD_REQUEST);
}

/* --- time and horizon --------------------------------------------------------------------------------------------- */

/* A full disk does not refuse this entry, because the horizon is what frees the space of tombstones. */
static void advance(const struct global_request *q, const struct msg_global_advance *m)
{
	struct horizon h = horizon_of(q->n, q->g);
	struct buf body = { 0 };
	struct mutation c;
	uint64_t slot;
	enum result r = replica_room(q->n);

	h.time = later(h.time, m->horizon);
	mutation_begin(&c, q->n, q->g);
	c.upkeep = m->time != 0;
	horizon_put(&c, &h);
	if (r == RESULT_OK)
		r = mutation_propose(&c, later(m->time, m->horizon), &slot);
	if (r == RESULT_OK) {
		msg_put_global_advanced(&body, &(struct msg_global_advanced){ c.timestamp }, MSG_VERSION);
		global_ask_answer(q, GLOBAL_WHEN_CHOSEN, slot, buf_view(&body));
	} else {
		global_ask_refuse(q, r, NULL);
	}
	mutation_fini(&c);
	buf_fini(&body);
}

void global_write_advance(const struct global_request *q)
{
	struct msg_global_advance m;

	if (!msg_get_global_advance(q->m.body, &m, MSG_VERSION))
		global_ask_refuse(q, RESULT_INVALID, SERVICE_BAD_REQUEST);
	else if (later(m.time, m.horizon) > SERVICE_TIME_US_MAX)
		global_ask_refuse(q, RESULT_INVALID, "the time is after the year 9999");
	else if (indexes_closed(q->n, q->g) && lock_table_count(group_locks(q->g)) > 0)
		global_ask_refuse(q, RESULT_IN_USE, "transactions from before the replica's removal are unfinished");
	else
		advance(q, &m);
}
