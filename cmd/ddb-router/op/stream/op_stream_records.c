/*
 * GetRecords.
 *
 * A group may have split before the router's map shows that.  What it tells then may belong to the next shard.  The
 * replica also tells the range that it has: if that is smaller than the shard's, and no split is known, the client gets
 * an empty page until the map has the split.
 *
 * What others have read of the end of a shard a moment ago comes from its tail (op_stream_tail.h); only what is behind
 * that is asked for.
 *
 * A client's page may have 1 MB.  Replicas are asked for small parts of it, one after the other: a large message would
 * keep everybody waiting whose answer comes behind it, and so would writing all of its records at once.
 *
 * With --any-key a page has every write that was answered before it was asked for.  The leader tells how far its log
 * reaches, and is asked for changes until its store is there, too.
 */
#include <stdlib.h>
#include <string.h>

#include "api/api_answer.h"
#include "api/api_arn.h"
#include "api/api_route.h"
#include "base/clock.h"
#include "base/mem.h"
#include "op/stream/op_stream_ask.h"
#include "op/stream/op_stream_queue.h"
#include "op/stream/op_stream_tail.h"
#include "route/call.h"
#include "route/pause.h"

#define INVALID "Invalid ShardIterator"
#define ITERATOR_MS 900000 /* so long one can be used */
#define RECORDS_MAX 1000
#define PART_BYTES 65536u
/* a page with so much JSON gets no further record; small values grow tenfold in JSON */
#define TEXT_BYTES_MAX (4u << 20)
#define CATCH_UP_MS 3000 /* with --any-key, a page waits so long for the newest changes */
#define STORE_PAUSE_MS 1 /* until a replica is asked again for them, */
#define MAP_PAUSE_MS 10  /* and memds for a split */

const uint8_t op_stream_records_members[] = { API_SHARD_ITERATOR, API_LIMIT, API_NO_MEMBER };

struct reading {
	struct op_stream_iterator i;
	struct op_stream_arn arn;
	struct op_stream stream;
	uint64_t closed; /* when the shard closed; 0: it is open */
	bool ended;      /* it did so because the stream has ended */
	bool deleted;    /* the table with the ARN's name, if there is one, does not have the stream */
	/* the page is to have all changes up to that time, if they come by then; 0: it need not */
	uint64_t newest, newest_by_ms;
	struct op_stream_queue_turn turn;
	struct op_stream_ask ask;
	struct buf text;     /* the answer: the records so far, and an open list for more */
	struct json_write w; /* writes it */
	unsigned nrecords;
	size_t bytes; /* of old and new items in them */
};

static void free_reading(void *own)
{
	struct reading *x = own;

	op_stream_queue_leave(&x->turn);
	op_stream_ask_fini(&x->ask);
	buf_fini(&x->text);
	free(x);
}

/* --- the answer --------------------------------------------------------------------------------------------------- */

/* more: the shard may have more records. */
static void answer(struct api_req *q, bool more)
{
	struct reading *x = q->own;
	struct buf iterator = { 0 };

	json_write_array_end(&x->w);
	if (more) {
		x->i.issued_ms = clock_wall_us() / 1000;
		op_stream_iterator_put(&iterator, &x->i);
		json_write_name(&x->w, "NextShardIterator");
		json_write_string(&x->w, buf_view(&iterator));
		buf_fini(&iterator);
	}
	json_write_object_end(&x->w);
	api_answer_json(q, buf_view(&x->text));
}

static unsigned limit_of(const struct api_req *q)
{
	return q->m[API_LIMIT].given ? (unsigned)q->m[API_LIMIT].i : RECORDS_MAX;
}

/* A replica that lags behind the one that answered before does not take the reader back. */
static void advance(struct reading *x, struct op_stream_at to)
{
	if (!op_stream_is_before(x->i.at, to))
		return;
	x->i.at = to;
	x->i.oldest = false;
}

static void ask(void *request);
static void fetch(void *request);

/* NULL: none is kept.  Records name the region, and only with --any-key may that be another one than ours. */
static struct op_stream_tail *tail_of(const struct api_req *q)
{
	const struct reading *x = q->own;

	return x->closed == 0 && strcmp(q->region, q->r->region) == 0
	               ? op_stream_tail(q->r->tails, x->i.after, x->i.group, clock_ms())
	               : NULL;
}

/* TRIM_HORIZON asks for all changes, and gets what is left. */
static struct op_stream_at begin_of(const struct reading *x, const struct msg_changes_page *m)
{
	return x->i.oldest && x->i.at.time <= m->oldest_time ? (struct op_stream_at){ m->oldest_time, OP_STREAM_LAST }
	                                                     : x->i.at;
}

/* Others may have read it since we asked. */
static void write_record(struct reading *x, const struct op_stream_writer *out, struct op_stream_tail *tail,
                         const struct msg_change *c)
{
	struct op_stream_at at = { c->time, c->n };
	struct bytes text = op_stream_tail_find(tail, at);
	size_t begin = x->text.n + x->w.comma;

	if (text.n > 0) {
		json_write_raw(&x->w, text);
		return;
	}
	op_stream_record(out, c);
	op_stream_tail_add(tail, at, (struct bytes){ x->text.p + begin, x->text.n - begin }, c->old.n + c->new.n);
}

/* The first record always fits. */
static bool has_room(const struct api_req *q, size_t bytes)
{
	const struct reading *x = q->own;

	return x->nrecords == 0 ||
	       (x->nrecords < limit_of(q) && x->bytes + bytes <= API_PAGE_BYTES_MAX && x->text.n < TEXT_BYTES_MAX);
}

/* Adds the changes up to the time `last` to the page.  False: it has no room for all of them. */
static bool take_changes(struct api_req *q, const struct msg_changes_page *m, uint64_t last)
{
	struct reading *x = q->own;
	struct op_stream_tail *tail = tail_of(q);
	struct op_stream_writer out = { &x->w, q->region, &q->table->table.key, x->stream.view, x->i.group };
	struct bytes rest = m->changes, change;
	struct msg_change c;

	op_stream_tail_begin(tail, begin_of(x, m));
	while (msg_list_next(&rest, &change) && msg_get_change(change, &c, MSG_VERSION) && c.time <= last) {
		if (!has_room(q, c.old.n + c.new.n))
			return false;
		write_record(x, &out, tail, &c);
		x->nrecords++;
		x->bytes += c.old.n + c.new.n;
		advance(x, (struct op_stream_at){ c.time, c.n });
	}
	advance(x, (struct op_stream_at){ m->next_time, m->next_n });
	op_stream_tail_end(tail, x->i.at);
	return true;
}

/* Is the page to wait for changes that it does not have yet? */
static bool lags(const struct reading *x)
{
	return x->i.at.time < x->newest && clock_ms() < x->newest_by_ms;
}

static void take_part(struct api_req *q, const struct msg_changes_page *m)
{
	struct reading *x = q->own;
	uint64_t last = x->closed > 0 && !x->ended ? x->closed : UINT64_MAX;
	bool all = take_changes(q, m, last), room = all && has_room(q, 1);

	if (all && ((m->ended && !m->more) || m->next_time >= last))
		answer(q, false);
	else if (room && m->more && m->changes.n > 0)
		ask(q);
	else if (room && lags(x))
		pause_for(q->r->loop, STORE_PAUSE_MS, ask, q);
	else
		answer(q, true);
}

/* --- asking ------------------------------------------------------------------------------------------------------- */

/* Has the group's range shrunk since the shard was open, by a split that the map does not show yet? */
static bool is_cut(const struct reading *x, struct bytes partition)
{
	struct msg_partition p;

	return x->closed == 0 && msg_get_partition(partition, &p, MSG_VERSION) &&
	       op_stream_range(p.high, true) != x->i.range;
}

/* What was read before is not lost: the client learns of the trouble when it asks for more. */
static void refuse(struct api_req *q, enum result result)
{
	const struct reading *x = q->own;

	if (x->nrecords > 0)
		answer(q, true);
	else
		api_refuse(q, result, NULL);
}

static void told(struct api_req *q, enum result result, const struct msg_changes_page *m)
{
	struct reading *x = q->own;

	/*
	 * The group has not begun the stream yet, or no replica has anything new.  Or the table was deleted just now,
	 * and the next request looks for what is left of it.
	 */
	if (result == RESULT_NOT_READY || (!x->deleted && (result == RESULT_NO_TABLE || result == RESULT_STALE_SCHEMA)))
		answer(q, true);
	else if (result != RESULT_OK)
		refuse(q, result == RESULT_STALE_SCHEMA ? RESULT_NO_TABLE : result);
	else if (is_cut(x, m->partition) && lags(x))
		pause_for(q->r->loop, MAP_PAUSE_MS, fetch, q);
	else if (is_cut(x, m->partition))
		answer(q, true);
	else if (x->i.at.time < m->oldest_time && !x->i.oldest)
		refuse(q, RESULT_TRIMMED);
	else
		take_part(q, m);
}

static void ask(void *request)
{
	struct api_req *q = request;
	struct reading *x = q->own;

	op_stream_ask_changes(&x->ask, x->i.at, limit_of(q) - x->nrecords, PART_BYTES, told);
}

/* Without a leader the page has what the other replicas have. */
static void told_newest(struct api_req *q, enum result result, const struct msg_changes_page *m)
{
	struct reading *x = q->own;

	x->newest = result == RESULT_OK ? m->next_time : 0;
	x->newest_by_ms = clock_ms() + CATCH_UP_MS;
	ask(q);
}

/* --- the request -------------------------------------------------------------------------------------------------- */

/* True: the client's page is full. */
static bool take_tail(const struct api_req *q)
{
	struct reading *x = q->own;
	struct op_stream_part p;

	if (!op_stream_tail_read(tail_of(q), x->i.at, limit_of(q), API_PAGE_BYTES_MAX, &p))
		return false;
	json_write_raw(&x->w, p.text);
	x->nrecords = p.n;
	x->bytes = p.bytes;
	advance(x, p.upto);
	return p.more || !has_room(q, 1);
}

static void fill(struct api_req *q)
{
	struct reading *x = q->own;

	if (take_tail(q))
		answer(q, true);
	else if (call_is_consistent(q->r, false))
		op_stream_ask_newest(&x->ask, told_newest);
	else
		ask(q);
}

static void begin(struct api_req *q)
{
	struct reading *x = q->own;
	uint64_t now_ms = clock_wall_us() / 1000;

	x->closed = op_stream_closed(q->table->table.definition, &x->stream, x->i.group, x->i.after);
	x->ended = x->closed > 0 && x->closed == x->stream.ended_ms * 1000;
	if (x->closed > 0 && x->closed / 1000 + OP_STREAM_KEPT_MS < now_ms) {
		api_refuse(q, RESULT_NO_TABLE, "Requested resource not found: Shard does not exist");
		return;
	}
	api_routed(q, buf_view(&q->key));
	if (x->closed > 0 && x->i.at.time >= (x->ended ? OP_STREAM_END.time : x->closed))
		answer(q, false);
	else if (x->newest > 0)
		ask(q); /* it has its turn, and has waited for the map */
	else
		op_stream_queue_enter(&x->turn, q, fill);
}

static bool has_stream(struct reading *x, const struct route_table *t)
{
	return route_serves(t) &&
	       op_stream_find(t->table.definition, x->arn.label_ms, clock_wall_us() / 1000, &x->stream);
}

static bool has_shard(const struct api_req *q, const struct route_table *t)
{
	const struct route_part *p = route_part(t, buf_view(&q->key));
	const struct reading *x = q->own;

	return p != NULL && p->group == x->i.group &&
	       op_stream_begins(t->table.definition, &x->stream, x->i.group, x->i.after);
}

static void take(struct api_req *q, struct route_table *t)
{
	const struct reading *x = q->own;

	route_hold(t);
	route_release(q->table);
	q->table = t;
	if (!x->deleted)
		api_for(q, t);
	begin(q);
}

static void named(struct api_req *q, enum result result, const struct msg_admin_done *m);

/* The stream was not found.  It may be that of a deleted table. */
static void missing(struct api_req *q, enum result result)
{
	struct reading *x = q->own;

	if (result != RESULT_NO_TABLE) {
		refuse(q, result);
	} else if (x->deleted) {
		api_refuse(q, RESULT_NO_TABLE, "Requested resource not found: Stream does not exist");
	} else {
		x->deleted = true;
		op_stream_deleted(q, &x->arn, named);
	}
}

static void fetched(void *arg, enum result result, struct route_table *t)
{
	struct api_req *q = arg;
	struct reading *x = q->own;

	if (result != RESULT_OK)
		missing(q, result);
	else if (!has_stream(x, t))
		missing(q, RESULT_NO_TABLE);
	else if (has_shard(q, t))
		take(q, t);
	else if (x->i.checked)
		answer(q, true); /* the router that made the iterator has a newer map */
	else
		api_refuse(q, RESULT_INVALID, INVALID);
}

static void named(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	if (result == RESULT_OK)
		route_fetch(q->r, m->body, buf_view(&q->key), fetched, q);
	else
		missing(q, op_stream_deleted_result(result));
}

static void fetch(void *request)
{
	struct api_req *q = request;
	struct reading *x = q->own;

	x->deleted = false;
	route_fetch(q->r, x->arn.table, buf_view(&q->key), fetched, q);
}

/* What is wrong with the iterator. */
static enum result check(const struct api_req *q, struct reading *x)
{
	uint64_t now_ms = clock_wall_us() / 1000;

	if (!op_stream_iterator_read(q->m[API_SHARD_ITERATOR].s, &x->i) ||
	    !op_stream_arn_read(x->i.arn, api_arn_region(q), &x->arn))
		return RESULT_INVALID;
	return x->i.issued_ms + ITERATOR_MS < now_ms ? RESULT_EXPIRED_ITERATOR : RESULT_OK;
}

void op_stream_records(struct api_req *q)
{
	struct reading *x = mem_new(sizeof *x);
	struct route_table *t;
	enum result r = check(q, x);

	x->w = (struct json_write){ .b = &x->text };
	json_write_object(&x->w);
	json_write_name(&x->w, "Records");
	json_write_array(&x->w);
	q->own = x;
	q->own_free = free_reading;
	if (q->m[API_LIMIT].given && q->m[API_LIMIT].i > RECORDS_MAX) {
		api_refuse(q, RESULT_INVALID, DJSON_PREFIX "Limit should be less than or equal to %d", RECORDS_MAX);
		return;
	}
	if (r != RESULT_OK) {
		api_refuse(q, r, r == RESULT_INVALID ? INVALID : NULL);
		return;
	}
	op_stream_ask_init(&x->ask, q, x->i.group, x->arn.label_ms);
	buf_clear(&q->key);
	buf_put(&q->key, x->i.key, x->i.key_n);
	t = route_cached(q->r, x->arn.table);
	if (t != NULL && has_stream(x, t) && has_shard(q, t)) {
		q->refresh_due = true;
		take(q, t);
	} else {
		fetch(q);
	}
}
