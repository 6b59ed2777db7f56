/*
 * GetRecords.
 *
 * A partition may have split before the router's map shows that.  Its newest changes may then belong to the next shard.
 * So the replica also reports its key range.  If that is smaller than the shard's, and no split is known, the client
 * gets an empty page until the map has the split.
 *
 * Records that other readers have just fetched come from the shard's cached tail (op_stream_tail.h).  Replicas are
 * asked only for later ones.
 *
 * A client's page may have 1 MB.  The router fetches it in small parts, one after the other.  One large message would
 * delay all answers queued behind it, and so would encoding all its records at once.
 *
 * With --any-key a page has every write that was acknowledged before the request.  The router asks the leader for its
 * newest position, and then fetches changes until it has reached that.
 */
#include <stdlib.h>
#include <string.h>

#include "api/api_answer.h"
#include "api/api_arn.h"
#include "api/api_namespace.h"
#include "api/api_route.h"
#include "base/clock.h"
#include "base/mem.h"
#include "op/stream/op_stream_ask.h"
#include "op/stream/op_stream_queue.h"
#include "op/stream/op_stream_tail.h"
#include "route/call.h"
#include "route/pause.h"

#define INVALID "Invalid ShardIterator"
#define ITERATOR_MS 900000 /* lifetime of an iterator */
#define RECORDS_MAX 1000
#define PART_BYTES 65536u
/* a page with so much JSON gets no further record; small values grow tenfold in JSON */
#define TEXT_BYTES_MAX (4u << 20)
#define CATCH_UP_MS 3000 /* with --any-key, the longest wait for the newest changes */
#define STORE_PAUSE_MS 1 /* pause before a replica is asked for them again */
#define MAP_PAUSE_MS 10  /* pause before memds is asked for a split again */

const uint16_t op_stream_records_members[] = { API_SHARD_ITERATOR, API_LIMIT, API_NO_MEMBER };

struct reading {
	struct op_stream_iterator i;
	struct op_stream_arn arn;
	struct op_stream stream;
	uint64_t closed; /* when the shard closed; 0: it is open */
	bool ended;      /* the shard closed because the stream has ended */
	bool deleted;    /* no existing table has the stream, so look for a deleted one */
	/* wait until newest_by_ms for all changes up to the time `newest`; 0: do not wait */
	uint64_t newest, newest_by_ms;
	struct op_stream_queue_permit permit;
	struct op_stream_ask ask;
	struct buf text;     /* the answer: the records so far, and an open list for more */
	struct json_write w; /* writes it */
	unsigned nrecords;
	size_t bytes; /* of old and new items in them */
};

static void free_reading(void *own)
{
	struct reading *x = own;

	op_stream_queue_leave(&x->permit);
	op_stream_ask_fini(&x->ask);
	buf_fini(&x->text);
	free(x);
}

/* --- the answer --------------------------------------------------------------------------------------------------- */

/* more: the shard may have more records. */
static void answer_records(struct api_req *q, bool more)
{
	struct reading *x = q->own;
	struct buf iterator = { 0 };

	json_write_array_end(&x->w);
	if (more) {
		x->i.issued_ms = clock_wall_us() / 1000;
		op_stream_iterator_put(&iterator, &x->i);
		json_put_string(&x->w, "NextShardIterator", buf_view(&iterator));
		buf_fini(&iterator);
	}
	json_write_object_end(&x->w);
	api_answer_json(q, buf_view(&x->text));
}

static unsigned record_limit(const struct api_req *q)
{
	return q->m[API_LIMIT].given ? (unsigned)q->m[API_LIMIT].i : RECORDS_MAX;
}

/* The position never goes back, even if this replica lags behind the one that answered before. */
static void advance(struct reading *x, struct op_stream_at to)
{
	if (!op_stream_is_before(x->i.at, to))
		return;
	x->i.at = to;
	x->i.oldest = false;
}

static void fetch_changes(void *request);
static void fetch_table(void *request);

/* The shard's cached tail, or NULL.  Records contain the region, which with --any-key may differ from the router's. */
static struct op_stream_tail *tail_of(const struct api_req *q)
{
	const struct reading *x = q->own;

	return x->closed == 0 && strcmp(q->region, q->r->region) == 0
	               ? op_stream_tail(q->r->tails, x->i.after, x->i.group, clock_ms())
	               : NULL;
}

/* TRIM_HORIZON asks for all changes, and gets those that are not trimmed. */
static struct op_stream_at begin_of(const struct reading *x, const struct msg_changes_page *m)
{
	return x->i.oldest && x->i.at.time <= m->oldest_time ? (struct op_stream_at){ m->oldest_time, OP_STREAM_LAST }
	                                                     : x->i.at;
}

/* Another reader may have put the record into the tail since this request asked for it. */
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
static bool page_has_room(const struct api_req *q, size_t bytes)
{
	const struct reading *x = q->own;

	return x->nrecords == 0 ||
	       (x->nrecords < record_limit(q) && x->bytes + bytes <= API_PAGE_BYTES_MAX && x->text.n < TEXT_BYTES_MAX);
}

/* Adds the changes up to the time `last` to the page.  False: it has no room for all of them. */
static bool add_changes(struct api_req *q, const struct msg_changes_page *m, uint64_t last)
{
	struct reading *x = q->own;
	struct op_stream_tail *tail = tail_of(q);
	struct op_stream_writer out = { &x->w, q->region, &q->table->table.key, x->stream.view, x->i.group };
	struct bytes rest = m->changes, change;
	struct msg_change c;

	op_stream_tail_begin(tail, begin_of(x, m));
	while (msg_list_next(&rest, &change) && msg_get_change(change, &c, MSG_VERSION) && c.time <= last) {
		if (!page_has_room(q, c.old.n + c.new.n))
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

/* True if the page should wait for changes that it still lacks. */
static bool lags(const struct reading *x)
{
	return x->i.at.time < x->newest && clock_ms() < x->newest_by_ms;
}

static void add_part(struct api_req *q, const struct msg_changes_page *m)
{
	struct reading *x = q->own;
	uint64_t last = x->closed > 0 && !x->ended ? x->closed : UINT64_MAX;
	bool all = add_changes(q, m, last), room = all && page_has_room(q, 1);

	if (all && ((m->ended && !m->more) || m->next_time >= last))
		answer_records(q, false);
	else if (room && m->more && m->changes.n > 0)
		fetch_changes(q);
	else if (room && lags(x))
		pause_for(q->r->loop, STORE_PAUSE_MS, fetch_changes, q);
	else
		answer_records(q, true);
}

/* --- asking ------------------------------------------------------------------------------------------------------- */

/* True if the partition's range has shrunk, by a split that the map does not show yet. */
static bool has_unknown_split(const struct reading *x, struct bytes partition)
{
	struct msg_partition p;

	return x->closed == 0 && msg_get_partition(partition, &p, MSG_VERSION) &&
	       op_stream_range(p.high, true) != x->i.range;
}

/* Records that are already read are delivered.  The client gets the error with its next request. */
static void end_early(struct api_req *q, enum result result)
{
	const struct reading *x = q->own;

	if (x->nrecords > 0)
		answer_records(q, true);
	else
		api_refuse(q, result, NULL);
}

static void on_records(struct api_req *q, enum result result, const struct msg_changes_page *m)
{
	struct reading *x = q->own;

	/*
	 * The partition has not begun the stream yet, or no replica has anything new.  Or the table has just been
	 * deleted; then the next request looks for its hidden table.
	 */
	if (result == RESULT_NOT_READY || (!x->deleted && (result == RESULT_NO_TABLE || result == RESULT_STALE_SCHEMA)))
		answer_records(q, true);
	else if (result != RESULT_OK)
		end_early(q, result == RESULT_STALE_SCHEMA ? RESULT_NO_TABLE : result);
	else if (has_unknown_split(x, m->partition) && lags(x))
		pause_for(q->r->loop, MAP_PAUSE_MS, fetch_table, q);
	else if (has_unknown_split(x, m->partition))
		answer_records(q, true);
	else if (m->missed == MSG_MISSED_LOST && x->nrecords == 0)
		op_stream_ask_refuse_lost(&x->ask, x->ended ? 0 : x->closed);
	else if (m->missed != MSG_MISSED_NOTHING && !x->i.oldest)
		end_early(q, RESULT_TRIMMED);
	else
		add_part(q, m);
}

static void fetch_changes(void *request)
{
	struct api_req *q = request;
	struct reading *x = q->own;

	op_stream_ask_changes(&x->ask, x->i.at, record_limit(q) - x->nrecords, PART_BYTES, on_records);
}

/* Without a leader the page has what the other replicas have. */
static void on_newest_records(struct api_req *q, enum result result, const struct msg_changes_page *m)
{
	struct reading *x = q->own;

	x->newest = result == RESULT_OK ? m->next_time : 0;
	x->newest_by_ms = clock_ms() + CATCH_UP_MS;
	fetch_changes(q);
}

/* --- the request -------------------------------------------------------------------------------------------------- */

/* True: the client's page is full. */
static bool add_from_tail(const struct api_req *q)
{
	struct reading *x = q->own;
	struct op_stream_part p;

	if (!op_stream_tail_read(tail_of(q), x->i.at, record_limit(q), API_PAGE_BYTES_MAX, &p))
		return false;
	json_write_raw(&x->w, p.text);
	x->nrecords = p.n;
	x->bytes = p.bytes;
	advance(x, p.upto);
	return p.more || !page_has_room(q, 1);
}

static void build_page(struct api_req *q)
{
	struct reading *x = q->own;

	if (add_from_tail(q))
		answer_records(q, true);
	else if (call_is_consistent(q->r, false))
		op_stream_ask_newest(&x->ask, on_newest_records);
	else
		fetch_changes(q);
}

static void read_shard(struct api_req *q)
{
	struct reading *x = q->own;
	uint64_t now_ms = clock_wall_us() / 1000;

	x->closed = op_stream_closed(q->table->table.definition, &x->stream, x->i.group, x->i.after);
	x->ended = x->closed > 0 && x->closed == x->stream.ended_ms * 1000;
	if (x->closed > 0 && x->closed / 1000 + OP_STREAM_KEPT_MS < now_ms) {
		api_refuse(q, RESULT_NO_TABLE, "Requested resource not found: Shard does not exist");
		return;
	}
	api_refresh_route(q, buf_view(&q->key));
	if (x->closed > 0 && x->i.at.time >= (x->ended ? OP_STREAM_END.time : x->closed))
		answer_records(q, false);
	else if (x->newest > 0)
		fetch_changes(q); /* the request has its permit already, and has waited for the map */
	else
		op_stream_queue_enter(&x->permit, q, build_page);
}

/* The stream of a table that is DELETING stays readable, as it does after the deletion. */
static bool has_stream(struct reading *x, const struct route_table *t)
{
	return (route_serves(t) || t->table.status == TABLE_DELETING) &&
	       op_stream_find(t->table.definition, x->arn.label_ms, clock_wall_us() / 1000, &x->stream);
}

static bool has_shard(const struct api_req *q, const struct route_table *t)
{
	const struct route_part *p = route_part(t, buf_view(&q->key));
	const struct reading *x = q->own;

	return p != NULL && p->group == x->i.group &&
	       op_stream_begins(t->table.definition, &x->stream, x->i.group, x->i.after);
}

static void use_table(struct api_req *q, struct route_table *t)
{
	const struct reading *x = q->own;

	route_replace(&q->table, t);
	if (!x->deleted)
		api_count_table(q, t);
	read_shard(q);
}

static void on_deleted_table_named(struct api_req *q, enum result result, const struct msg_admin_done *m);

/* The stream was not found.  It may be that of a deleted table. */
static void on_stream_missing(struct api_req *q, enum result result)
{
	struct reading *x = q->own;

	if (result != RESULT_NO_TABLE) {
		end_early(q, result);
	} else if (x->deleted) {
		api_refuse(q, RESULT_NO_TABLE, "Requested resource not found: Stream does not exist");
	} else {
		x->deleted = true;
		op_stream_deleted(q, &x->arn, on_deleted_table_named);
	}
}

static void on_shard_table(void *arg, enum result result, struct route_table *t)
{
	struct api_req *q = arg;
	struct reading *x = q->own;

	if (result != RESULT_OK)
		on_stream_missing(q, result);
	else if (!has_stream(x, t))
		on_stream_missing(q, RESULT_NO_TABLE);
	else if (has_shard(q, t))
		use_table(q, t);
	else if (x->i.checked)
		answer_records(q, true); /* the router that made the iterator has a newer map */
	else
		api_refuse(q, RESULT_INVALID, INVALID);
}

static void on_deleted_table_named(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	if (result == RESULT_OK)
		route_fetch(q->r, m->body, buf_view(&q->key), on_shard_table, q);
	else
		on_stream_missing(q, op_stream_deleted_result(result));
}

static void fetch_table(void *request)
{
	struct api_req *q = request;
	struct reading *x = q->own;

	x->deleted = false;
	api_namespace_fetch(q, x->arn.table, buf_view(&q->key), on_shard_table, q);
}

static enum result check_iterator(const struct api_req *q, struct reading *x)
{
	uint64_t now_ms = clock_wall_us() / 1000;

	if (!op_stream_iterator_read(q->m[API_SHARD_ITERATOR].s, &x->i) ||
	    !op_stream_arn_read(x->i.arn, api_arn_accepted(q), &x->arn))
		return RESULT_INVALID;
	return x->i.issued_ms + ITERATOR_MS < now_ms ? RESULT_EXPIRED_ITERATOR : RESULT_OK;
}

void op_stream_records(struct api_req *q)
{
	struct reading *x = mem_new(sizeof *x);
	struct route_table *t;
	enum result r = check_iterator(q, x);

	x->w = (struct json_write){ .b = &x->text };
	json_write_object(&x->w);
	json_put_array(&x->w, "Records");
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
	t = api_namespace_cached(q, x->arn.table);
	if (t != NULL && has_stream(x, t) && has_shard(q, t)) {
		q->refresh_due = true;
		use_table(q, t);
	} else {
		fetch_table(q);
	}
}
