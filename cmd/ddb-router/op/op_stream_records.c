/*
 * GetRecords.  Any replica has the changes of its group, but one that was healed lacks the older ones for a while.  So if a replica says that it
 * may lack some, the others are asked, too, and the one that goes back furthest counts.
 *
 * A group may have split before the router's map shows that.  What it tells then may belong to the next shard.  The replica also tells the
 * range that it has: if that is smaller than the shard's, and no split is known, the client gets an empty page until the map has the split.
 *
 * What others have read of the end of a shard a moment ago comes from its tail (op_stream_tail.h); only what is behind that is asked for.
 *
 * A client's page may have 1 MB.  Replicas are asked for small parts of it, one after the other: a large message would keep everybody waiting
 * whose answer comes behind it, and so would writing all of its records at once.
 */
#include <stdlib.h>
#include <string.h>

#include "clock.h"
#include "mem.h"
#include "op_stream_tail.h"

#define ITERATOR_MS 900000                       /* so long one can be used */
#define RECORDS_MAX 1000
#define PART_BYTES 65536u
#define ASK_MS 3000                              /* a leader that dies has a successor by then */

const uint8_t op_stream_records_members[] = { API_SHARD_ITERATOR, API_LIMIT, API_NO_MEMBER };

struct reading {
	struct op_stream_iterator i;
	struct op_stream_arn arn;
	struct op_stream stream;
	uint64_t closed;                         /* when the shard closed; 0: it is open */
	bool ended;                              /* it did so because the stream has ended */
	bool deleted;                            /* the table with the ARN's name, if there is one, does not have the stream */
	uint32_t asked[ROUTER_MEMBERS_MAX];      /* replicas */
	size_t nasked;
	struct buf part;                         /* the best answer so far, a changes_page */
	uint64_t oldest;                         /* of it */
	struct buf text;                         /* the answer: the records so far, and an open list for more */
	struct json_write w;                     /* writes it */
	unsigned nrecords;
	size_t bytes;                            /* of old and new items in them, about */
};

static void free_reading(void *own)
{
	struct reading *x = own;

	buf_fini(&x->part);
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
	if (to.time < x->i.at.time || (to.time == x->i.at.time && to.n <= x->i.at.n))
		return;
	x->i.at = to;
	x->i.oldest = false;
}

static void ask(struct api_req *q);

/* NULL: none is kept.  Records name the region, and only with --any-key may that be another one than ours. */
static struct op_stream_tail *tail_of(const struct api_req *q)
{
	const struct reading *x = q->own;

	return x->closed == 0 && strcmp(q->region, q->r->region) == 0 ? op_stream_tail(q->r->tails, x->i.after, x->i.group, clock_ms()) : NULL;
}

/* TRIM_HORIZON asks for all changes, and gets what is left. */
static struct op_stream_at begin_of(const struct reading *x, const struct msg_changes_page *m)
{
	return x->i.oldest && x->i.at.time <= m->oldest_time ? (struct op_stream_at){ m->oldest_time, OP_STREAM_LAST } : x->i.at;
}

/* Others may have read it since we asked. */
static void write_record(struct reading *x, const struct op_stream_writer *out, struct op_stream_tail *tail, const struct msg_change *c)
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

static void take_part(struct api_req *q, const struct msg_changes_page *m)
{
	struct reading *x = q->own;
	struct op_stream_tail *tail = tail_of(q);
	struct op_stream_writer out = { &x->w, q->region, &q->table->table.key, x->stream.view, x->i.group };
	uint64_t last = x->closed > 0 && !x->ended ? x->closed : UINT64_MAX;
	struct bytes rest = m->changes, change;
	struct msg_change c;

	op_stream_tail_begin(tail, begin_of(x, m));
	while (msg_list_next(&rest, &change) && msg_get_change(change, &c, MSG_VERSION) && c.time <= last) {
		write_record(x, &out, tail, &c);
		x->nrecords++;
		x->bytes += c.old.n + c.new.n;
	}
	advance(x, (struct op_stream_at){ m->next_time, m->next_n });
	op_stream_tail_end(tail, x->i.at);
	if ((m->ended && !m->more) || m->next_time >= last) {
		answer(q, false);
	} else if (m->more && m->changes.n > 0 && x->nrecords < limit_of(q) && x->bytes < API_PAGE_BYTES_MAX) {
		x->nasked = 0;
		buf_clear(&x->part);
		ask(q);
	} else {
		answer(q, true);
	}
}

/* --- asking ------------------------------------------------------------------------------------------------------- */

static void encode(void *arg, const struct route_table *t, const struct route_part *p, unsigned version, struct buf *out)
{
	const struct api_req *q = arg;
	const struct reading *x = q->own;
	size_t left = API_PAGE_BYTES_MAX - x->bytes;

	(void)p;
	msg_put_changes(out, &(struct msg_changes){
		.group = x->i.group, .table = t->table.id, .stream = x->arn.label_ms, .after_time = x->i.at.time, .after_n = x->i.at.n,
		.limit = limit_of(q) - x->nrecords, .bytes_max = (uint32_t)(left < PART_BYTES ? left : PART_BYTES) }, version);
}

/* A replica that was not asked yet and is up; 0: there is none. */
static uint32_t next_replica(const struct api_req *q, const struct route_part *p)
{
	const struct reading *x = q->own;

	for (uint32_t i = 0; p != NULL && i < p->nmembers; i++) {
		uint32_t m = p->member[(q->r->turn + i) % p->nmembers];
		bool asked = false;

		for (size_t k = 0; k < x->nasked; k++)
			asked |= x->asked[k] == m;
		if (!asked && route_peer(q->r, m) != NULL)
			return m;
	}
	return 0;
}

/* Has the group's range shrunk since the shard was open, by a split that the map does not show yet? */
static bool is_cut(const struct reading *x, struct bytes partition)
{
	struct msg_partition p;

	return x->closed == 0 && msg_get_partition(partition, &p, MSG_VERSION) && op_stream_range(p.high, true) != x->i.range;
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

static void judge(struct api_req *q)
{
	struct reading *x = q->own;
	struct msg_changes_page m;

	msg_get_changes_page(buf_view(&x->part), &m, MSG_VERSION);
	if (is_cut(x, m.partition))
		answer(q, true);
	else if (x->i.at.time < m.oldest_time && !x->i.oldest)
		refuse(q, RESULT_TRIMMED);
	else
		take_part(q, &m);
}

static void told(void *arg, enum result result, struct route_table *t, struct bytes body)
{
	struct api_req *q = arg;
	struct reading *x = q->own;
	struct msg_changes_page m;

	if (result == RESULT_OK && !msg_get_changes_page(body, &m, MSG_VERSION))
		result = RESULT_INTERNAL;
	if (result == RESULT_OK && (x->part.n == 0 || m.oldest_time < x->oldest)) {
		buf_clear(&x->part);
		buf_bytes(&x->part, body);
		x->oldest = m.oldest_time;
	}
	if (x->part.n == 0) {
		/*
		 * The group has not begun the stream yet, or no replica has anything new.  Or the table was deleted just now, and the next request
		 * looks for what is left of it.
		 */
		if (result == RESULT_NOT_READY || (!x->deleted && (result == RESULT_NO_TABLE || result == RESULT_STALE_SCHEMA)))
			answer(q, true);
		else
			refuse(q, result == RESULT_STALE_SCHEMA ? RESULT_NO_TABLE : result);
	} else if (x->i.at.time < x->oldest && next_replica(q, route_part(t, buf_view(&q->key))) != 0) {
		ask(q);
	} else {
		judge(q);
	}
}

static void ask(struct api_req *q)
{
	const struct route_part *p = route_part(q->table, buf_view(&q->key));
	uint64_t by_ms = clock_ms() + ASK_MS;
	struct reading *x = q->own;
	uint32_t replica = next_replica(q, p);

	if (x->nasked < ROUTER_MEMBERS_MAX && replica != 0)
		x->asked[x->nasked++] = replica;
	q->r->turn++;
	call_start(q->r, q->table, &(struct call_request){
		.kind = CALL_READ_ANY, .type = MSG_changes, .key = buf_view(&q->key), .replica = replica,
		.deadline_ms = by_ms < q->deadline_ms ? by_ms : q->deadline_ms, .encode = encode, .done = told, .arg = q });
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
	return p.more;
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
	buf_clear(&q->key);
	buf_put(&q->key, x->i.key, x->i.key_n);
	api_routed(q, buf_view(&q->key));
	if (x->closed > 0 && x->i.at.time >= (x->ended ? OP_STREAM_END.time : x->closed))
		answer(q, false);
	else if (take_tail(q))
		answer(q, true);
	else
		ask(q);
}

static bool take(struct api_req *q, struct route_table *t)
{
	struct reading *x = q->own;

	if (!route_serves(t) || !op_stream_find(t->table.definition, x->arn.label_ms, clock_wall_us() / 1000, &x->stream))
		return false;
	q->table = route_hold(t);
	if (!x->deleted)
		api_for(q, t);
	return true;
}

static void fetched(void *arg, enum result result, struct route_table *t);

static void named(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	if (result == RESULT_OK)
		route_fetch(q->r, m->body, BYTES_NONE, fetched, q);
	else
		fetched(q, op_stream_deleted_result(result), NULL);
}

static void fetched(void *arg, enum result result, struct route_table *t)
{
	struct api_req *q = arg;
	struct reading *x = q->own;

	if (result == RESULT_OK && take(q, t)) {
		begin(q);
	} else if (result != RESULT_OK && result != RESULT_NO_TABLE) {
		api_refuse(q, result, NULL);
	} else if (x->deleted) {
		api_refuse(q, RESULT_NO_TABLE, "Requested resource not found: Stream does not exist");
	} else {
		x->deleted = true;
		op_stream_deleted(q, &x->arn, named);
	}
}

/* What is wrong with the iterator. */
static enum result check(const struct api_req *q, struct reading *x)
{
	uint64_t now_ms = clock_wall_us() / 1000;

	if (!op_stream_iterator_read(q->m[API_SHARD_ITERATOR].s, &x->i) || !op_stream_arn_read(x->i.arn, api_arn_region(q), &x->arn))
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
		api_refuse(q, r, r == RESULT_INVALID ? "Invalid ShardIterator" : NULL);
		return;
	}
	t = route_cached(q->r, x->arn.table);
	if (t != NULL && take(q, t)) {
		q->refresh_due = true;
		begin(q);
	} else {
		route_fetch(q->r, x->arn.table, BYTES_NONE, fetched, q);
	}
}
