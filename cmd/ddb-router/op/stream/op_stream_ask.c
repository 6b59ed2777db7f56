#include "op/stream/op_stream_ask.h"
#include "api/api_answer.h"
#include "route/call.h"
#include "route/slow_nodes.h"

#include "base/clock.h"

#define ASK_MS 3000       /* enough for a failover */
#define NEWEST UINT64_MAX /* as changes.after_time */

void op_stream_ask_init(struct op_stream_ask *a, struct api_req *q, uint64_t group, uint64_t label_ms)
{
	*a = (struct op_stream_ask){ .q = q, .m = { .group = group, .stream = label_ms } };
}

void op_stream_ask_fini(struct op_stream_ask *a)
{
	buf_fini(&a->best);
}

static bool may_ask(const struct op_stream_ask *a, uint32_t replica)
{
	for (size_t i = 0; i < a->nasked; i++)
		if (a->asked[i] == replica)
			return false;
	return replica != 0 && a->nasked < PX_MEMBERS_MAX && route_peer(a->q->r, replica) != NULL;
}

/*
 * A reachable replica that has not been asked yet, or 0.  With --any-key the leader comes first, because it has new
 * changes first.  Otherwise the first is none that is slow.
 */
static uint32_t next_replica(const struct op_stream_ask *a)
{
	const struct route_part *p = route_part(a->q->table, buf_view(&a->q->key));

	if (p != NULL && call_is_consistent(a->q->r, false) && may_ask(a, p->leader))
		return p->leader;
	for (uint32_t i = 0; p != NULL && i < p->nmembers; i++) {
		uint32_t m = p->member[(a->q->r->round_robin + i) % p->nmembers];

		if (may_ask(a, m))
			return a->nasked == 0 ? slow_nodes_choose(a->q->r, a->q->table, p, m, LATENCY_SPREAD_US) : m;
	}
	return 0;
}

static void encode_changes(void *arg, const struct route_table *t, const struct route_part *p, struct buf *out)
{
	struct op_stream_ask *a = arg;

	(void)p;
	a->m.table = t->table.id;
	msg_put_changes(out, &a->m, MSG_VERSION);
}

static void ask_next_replica(struct op_stream_ask *a);

/* A node of an earlier version only says how far back its change log reaches. */
static bool get_page(const struct op_stream_ask *a, struct bytes body, struct msg_changes_page *m)
{
	if (!msg_get_changes_page(body, m, MSG_VERSION))
		return false;
	if (m->missed == MSG_MISSED_NOTHING && a->m.after_time < m->oldest_time)
		m->missed = MSG_MISSED_TRIMMED;
	return true;
}

/* A page that misses nothing is the best.  Of the others it is the one that skips the least. */
static void note_page(struct op_stream_ask *a, const struct msg_changes_page *m, struct bytes body)
{
	struct op_stream_at oldest = { m->oldest_time, m->oldest_n };

	if (a->best.n == 0 || m->missed < a->missed)
		a->missed = m->missed;
	a->sought |= m->missed == MSG_MISSED_COPYING;
	if (a->best.n == 0 || m->missed == MSG_MISSED_NOTHING || op_stream_is_before(oldest, a->oldest)) {
		buf_set(&a->best, body);
		a->oldest = oldest;
	}
}

static void on_changes(void *arg, enum result result, struct route_table *t, struct bytes body)
{
	struct op_stream_ask *a = arg;
	struct msg_changes_page m;

	(void)t;
	if (result == RESULT_OK && !get_page(a, body, &m))
		result = RESULT_INTERNAL;
	if (result == RESULT_OK)
		note_page(a, &m, body);
	if (a->best.n == 0) {
		a->done(a->q, result, NULL);
	} else if (a->missed != MSG_MISSED_NOTHING && next_replica(a) != 0) {
		ask_next_replica(a);
	} else if (a->sought && a->missed >= MSG_MISSED_LOST) {
		a->done(a->q, RESULT_UNAVAILABLE, NULL);
	} else {
		get_page(a, buf_view(&a->best), &m);
		m.missed = a->missed;
		a->done(a->q, RESULT_OK, &m);
	}
}

static void ask_next_replica(struct op_stream_ask *a)
{
	struct api_req *q = a->q;
	uint64_t by_ms = clock_ms() + ASK_MS;
	uint32_t replica = next_replica(a);

	if (replica != 0)
		a->asked[a->nasked++] = replica;
	q->r->round_robin++;
	call_start(q->r, q->table,
	           &(struct call_request){ .kind = a->m.after_time == NEWEST ? CALL_READ_LEADER : CALL_READ_ANY,
	                                   .type = MSG_changes,
	                                   .key = buf_view(&q->key),
	                                   .replica = replica,
	                                   .deadline_ms = by_ms < q->deadline_ms ? by_ms : q->deadline_ms,
	                                   .encode = encode_changes,
	                                   .done = on_changes,
	                                   .arg = a });
}

void op_stream_ask_changes(struct op_stream_ask *a, struct op_stream_at at, uint32_t limit, uint32_t bytes_max,
                           op_stream_ask_done *done)
{
	a->m.after_time = at.time;
	a->m.after_n = at.n;
	a->m.limit = limit;
	a->m.bytes_max = bytes_max;
	a->done = done;
	a->nasked = 0;
	a->sought = false;
	buf_clear(&a->best);
	ask_next_replica(a);
}

void op_stream_ask_newest(struct op_stream_ask *a, op_stream_ask_done *done)
{
	op_stream_ask_changes(a, (struct op_stream_at){ NEWEST, 0 }, 0, 0, done);
}

void op_stream_ask_refuse_lost(const struct op_stream_ask *a, uint64_t split)
{
	struct op_stream_at resume = a->oldest;
	struct buf sequence = { 0 }, text = { 0 };

	if (split > 0 && resume.time > split)
		resume = (struct op_stream_at){ split, OP_STREAM_LAST };
	op_stream_sequence(&sequence, resume);
	buf_fmt(&text,
	        "Some records of this shard are lost. To read the records after them, use AFTER_SEQUENCE_NUMBER with "
	        "%.*s. To get the items that they changed, read the table again",
	        BYTES_ARG(buf_view(&sequence)));
	buf_u8(&text, 0);
	json_put_string(api_begin_refusal(a->q, RESULT_TRIMMED, (const char *)text.p), "ResumeAfterSequenceNumber",
	                buf_view(&sequence));
	buf_fini(&sequence);
	buf_fini(&text);
	api_end_error(a->q);
}
