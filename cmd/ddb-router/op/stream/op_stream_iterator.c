/*
 * GetShardIterator.  LATEST and sequence numbers need to ask a node.  Source: the API reference; the order of the
 * checks and their words are as others have recorded them of the service.
 */
#include <stdlib.h>
#include <string.h>

#include "api/api_answer.h"
#include "api/api_arn.h"
#include "base/clock.h"
#include "base/mem.h"
#include "data/attr.h"
#include "op/stream/op_stream_ask.h"
#include "op/stream/op_stream_queue.h"

#define FUTURE_US 1000000u                 /* by which AT_TIMESTAMP may lie ahead */
#define FLINK "DynamoDb Streams Connector" /* in its User-Agent */

struct placing {
	struct op_stream_iterator i;
	struct op_stream_at sequence; /* that the client has named */
	struct op_stream_ask ask;
	struct op_stream_queue_turn turn;
};

const uint8_t op_stream_iterator_members[] = {
	API_STREAM_ARN,
	API_SHARD_ID | API_REQUIRED,
	API_SHARD_ITERATOR_TYPE | API_REQUIRED,
	API_SEQUENCE_NUMBER,
	API_TIMESTAMP,
	API_NO_MEMBER,
};

static bool is_of(const struct api_req *q, const char *type)
{
	return api_is(q, API_SHARD_ITERATOR_TYPE, type);
}

static bool wants_sequence(const struct api_req *q)
{
	return is_of(q, "AT_SEQUENCE_NUMBER") || is_of(q, "AFTER_SEQUENCE_NUMBER");
}

/* In milliseconds, rounded to the next one. */
static uint64_t time_of(const struct api_req *q)
{
	return ((uint64_t)q->m[API_TIMESTAMP].i + 500) / 1000;
}

/* What is wrong with the members for this type of iterator; NULL: nothing. */
static const char *mismatch(const struct api_req *q)
{
	bool timestamp = is_of(q, "AT_TIMESTAMP"), sequence = q->m[API_SEQUENCE_NUMBER].given;

	if (timestamp && (!q->m[API_TIMESTAMP].given || time_of(q) == 0))
		return "Valid timestamp must be provided when the iterator type is AT_TIMESTAMP";
	if (timestamp && sequence)
		return "SequenceNumber should not be passed for this iterator type";
	if (timestamp && time_of(q) * 1000 > clock_wall_us() + FUTURE_US)
		return "Timestamp parameter cannot be greater than the current timestamp";
	if (wants_sequence(q) && !sequence)
		return "SequenceNumber cannot be null";
	return !timestamp && q->m[API_TIMESTAMP].given ? "Timestamp should not be passed for this iterator type" : NULL;
}

static void answer(struct api_req *q, struct op_stream_iterator *i)
{
	struct json_write *w = api_begin(q);
	struct buf text = { 0 };

	i->arn = q->m[API_STREAM_ARN].s;
	i->issued_ms = clock_wall_us() / 1000;
	op_stream_iterator_put(&text, i);
	json_write_name(w, "ShardIterator");
	json_write_string(w, buf_view(&text));
	buf_fini(&text);
	api_end(q);
}

/* --- the position ------------------------------------------------------------------------------------------------- */

/* TRIM_HORIZON. */
static void place_first(const struct op_stream_shard *s, const struct op_stream *stream, struct op_stream_iterator *i)
{
	i->at = op_stream_start(s->after, stream);
	i->oldest = true;
}

static void place_time(const struct api_req *q, struct op_stream_iterator *i)
{
	struct op_stream_at at = { time_of(q) * 1000 - 1, OP_STREAM_LAST };

	if (op_stream_is_before(i->at, at))
		i->at = at;
}

/*
 * False: the number is outside of the shard.  There is no change at its StartingSequenceNumber, so that stands for the
 * oldest that is left.
 */
static bool place_sequence(const struct api_req *q, const struct op_stream_shard *s, const struct op_stream *stream,
                           struct placing *x)
{
	struct op_stream_at at, first = op_stream_first(s->after, stream);
	bool split = s->upto > 0 && s->upto != stream->ended_ms * 1000;

	if (!op_stream_sequence_read(q->m[API_SEQUENCE_NUMBER].s, &at) || op_stream_is_before(at, x->i.at) ||
	    (split && at.time > s->upto))
		return false;
	if (at.time == first.time && at.n == first.n)
		return true;
	x->sequence = at;
	x->i.at = is_of(q, "AT_SEQUENCE_NUMBER") ? op_stream_before(at) : at;
	x->i.oldest = false;
	return true;
}

static void refuse_sequence(struct api_req *q)
{
	api_refuse(q, RESULT_INVALID, "Invalid SequenceNumber for the shard");
}

/* --- what only replicas know -------------------------------------------------------------------------------------- */

static void told_latest(struct api_req *q, enum result result, const struct msg_changes_page *m)
{
	struct placing *x = q->own;

	if (result == RESULT_OK)
		x->i.at = (struct op_stream_at){ m->next_time, m->next_n };
	/* NOT_READY: the stream is only beginning, and all its changes are still to come. */
	if (result == RESULT_OK || result == RESULT_NOT_READY)
		answer(q, &x->i);
	else
		api_refuse(q, result == RESULT_STALE_SCHEMA ? RESULT_NO_TABLE : result, NULL);
}

/* The changes of an entry are trimmed together.  So whoever wants the change itself needs all of its entry. */
static struct op_stream_at needed(const struct api_req *q)
{
	const struct placing *x = q->own;

	return is_of(q, "AT_SEQUENCE_NUMBER") ? op_stream_before((struct op_stream_at){ x->sequence.time, 0 })
	                                      : x->sequence;
}

/* If no replica answers, GetRecords will find out. */
static void told_oldest(struct api_req *q, enum result result, const struct msg_changes_page *m)
{
	struct placing *x = q->own;

	if (result == RESULT_OK && needed(q).time < m->oldest_time)
		api_refuse(q, RESULT_TRIMMED, NULL);
	else
		answer(q, &x->i);
}

/*
 * Flink would give the shard up after a refusal here.  After one of GetRecords it goes on with what is left (DESIGN,
 * Streams).
 */
static bool is_flink(const struct api_req *q)
{
	struct bytes agent = httpmsg_header(http_msg(q->http), "user-agent", NULL);

	return agent.n > 0 && memmem(agent.p, agent.n, FLINK, sizeof FLINK - 1) != NULL;
}

static void check_trimmed(struct api_req *q)
{
	struct placing *x = q->own;

	if (is_flink(q))
		answer(q, &x->i);
	else
		op_stream_ask_changes(&x->ask, needed(q), 1, 1, told_oldest);
}

static void told_newest(struct api_req *q, enum result result, const struct msg_changes_page *m)
{
	const struct placing *x = q->own;

	if (result == RESULT_OK && x->sequence.time > m->next_time)
		refuse_sequence(q);
	else
		check_trimmed(q);
}

/* A number from the future would hide all changes until then.  But the group's time may be ahead of our clock. */
static void check_sequence(struct api_req *q)
{
	struct placing *x = q->own;

	if (x->sequence.time > clock_wall_us())
		op_stream_ask_newest(&x->ask, told_newest);
	else
		check_trimmed(q);
}

static void routed(void *arg, enum result result, struct route_table *t)
{
	struct api_req *q = arg;
	struct placing *x = q->own;

	if (result != RESULT_OK) {
		api_refuse(q, result, NULL);
		return;
	}
	q->table = route_hold(t);
	if (wants_sequence(q))
		op_stream_queue_enter(&x->turn, q, check_sequence);
	else
		op_stream_ask_newest(&x->ask, told_latest);
}

static void free_placing(void *own)
{
	struct placing *x = own;

	op_stream_queue_leave(&x->turn);
	op_stream_ask_fini(&x->ask);
	free(x);
}

static void ask_replicas(struct api_req *q, const struct placing *like, const struct route_whole *t,
                         const struct op_stream *stream)
{
	struct placing *x = mem_copy(like, sizeof *like);
	struct bytes table = BYTES_NONE;

	q->own = x;
	q->own_free = free_placing;
	op_stream_ask_init(&x->ask, q, x->i.group, stream->label_ms);
	buf_clear(&q->key);
	buf_put(&q->key, x->i.key, x->i.key_n);
	attr_s(t->definition, "TableName", &table); /* of a deleted table it is not that in the ARN */
	route_fetch(q->r, table, buf_view(&q->key), routed, q);
}

/* --- the request -------------------------------------------------------------------------------------------------- */

static const struct op_stream_shard *shard_of(const struct api_req *q, const struct op_stream *stream,
                                              const struct op_stream_shards *all)
{
	uint64_t after, group;

	if (op_stream_id_read(q->m[API_SHARD_ID].s, stream, &after, &group))
		for (size_t i = 0; i < all->n; i++)
			if (all->v[i].after == after && all->v[i].group == group)
				return &all->v[i];
	return NULL;
}

/* Is it the shard's EndingSequenceNumber?  No change has that, and none comes behind it. */
static bool is_ending(const struct op_stream_shard *s, const struct op_stream *stream, struct op_stream_at at)
{
	struct op_stream_at last = op_stream_last(s->upto, stream);

	return s->upto > 0 && at.time == last.time && at.n == last.n;
}

static void begin(struct api_req *q, const struct op_stream_shard *s, const struct route_whole *t,
                  const struct op_stream *stream)
{
	struct placing x = {
		.i = { .after = s->after, .group = s->group, .range = op_stream_range(s->high, s->upto == 0) },
	};
	bool latest = is_of(q, "LATEST"), closed = s->upto > 0;

	op_stream_key(s->low, &x.i);
	place_first(s, stream, &x.i);
	if (is_of(q, "AT_TIMESTAMP"))
		place_time(q, &x.i);
	if (latest && closed)
		x.i.at = OP_STREAM_END;
	if (wants_sequence(q) && !place_sequence(q, s, stream, &x))
		refuse_sequence(q);
	else if (!wants_sequence(q) && q->m[API_SEQUENCE_NUMBER].given)
		api_refuse(q, RESULT_INVALID,
		           DJSON_PREFIX "SequenceNumber should not be passed for this iterator type");
	else if (latest ? !closed : !x.i.oldest && !is_ending(s, stream, x.sequence))
		ask_replicas(q, &x, t, stream);
	else
		answer(q, &x.i);
}

static void found(struct api_req *q, enum result result, const struct route_whole *t, const struct op_stream *stream)
{
	struct op_stream_shards all = { .n = 0 };
	uint64_t now_ms = clock_wall_us() / 1000;
	const struct op_stream_shard *s;

	if (result == RESULT_NO_TABLE) {
		api_refuse(q, RESULT_NO_TABLE, "Requested resource not found: Stream does not exist");
		return;
	}
	if (result != RESULT_OK) {
		api_refuse(q, result, NULL);
		return;
	}
	op_stream_shards(t, stream, now_ms, &all);
	s = shard_of(q, stream, &all);
	if (s == NULL)
		api_refuse(q, RESULT_NO_TABLE, "Requested resource not found: Shard does not exist");
	else
		begin(q, s, t, stream);
	op_stream_shards_fini(&all);
}

void op_stream_iterator(struct api_req *q)
{
	const char *why = mismatch(q);
	struct op_stream_arn at;

	if (!op_stream_arn_read(q->m[API_STREAM_ARN].s, api_arn_region(q), &at))
		api_refuse(q, RESULT_INVALID, "Invalid StreamArn");
	else if (why != NULL)
		api_refuse(q, RESULT_INVALID, DJSON_PREFIX "%s", why);
	else
		op_stream_table(q, &at, found);
}
