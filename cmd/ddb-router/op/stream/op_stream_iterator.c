/*
 * GetShardIterator.  LATEST and sequence numbers need a request to a node.
 * Source: the API reference.  The order of the checks and their messages are DynamoDB's, as others have recorded them.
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

#define FUTURE_US 1000000u                 /* AT_TIMESTAMP may be this far in the future */
#define FLINK "DynamoDb Streams Connector" /* in the User-Agent of Flink's connector */

struct seek {
	struct op_stream_iterator i;
	struct op_stream_at sequence; /* that the client has named */
	uint64_t split;               /* the time of the split that has closed the shard; 0: none has */
	uint64_t lost_time;           /* as in changes_page */
	struct op_stream_ask ask;
	struct op_stream_queue_permit permit;
};

const uint16_t op_stream_iterator_members[] = {
	API_STREAM_ARN,
	API_SHARD_ID | API_REQUIRED,
	API_SHARD_ITERATOR_TYPE | API_REQUIRED,
	API_SEQUENCE_NUMBER,
	API_TIMESTAMP,
	API_NO_MEMBER,
};

static bool has_type(const struct api_req *q, const char *type)
{
	return api_is(q, API_SHARD_ITERATOR_TYPE, type);
}

static bool wants_sequence(const struct api_req *q)
{
	return has_type(q, "AT_SEQUENCE_NUMBER") || has_type(q, "AFTER_SEQUENCE_NUMBER");
}

/* Timestamp, rounded to the nearest millisecond. */
static uint64_t time_of(const struct api_req *q)
{
	return ((uint64_t)q->m[API_TIMESTAMP].i + 500) / 1000;
}

/* What is wrong with the members for this type of iterator; NULL: nothing. */
static const char *find_conflict(const struct api_req *q)
{
	bool timestamp = has_type(q, "AT_TIMESTAMP"), sequence = q->m[API_SEQUENCE_NUMBER].given;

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
	const struct seek *x = q->own;
	struct buf text = { 0 };

	i->arn = q->m[API_STREAM_ARN].s;
	i->issued_ms = clock_wall_us() / 1000;
	op_stream_iterator_put(&text, i);
	json_put_string(w, "ShardIterator", buf_view(&text));
	if (x != NULL && x->lost_time > 0) { /* for a reader that has yet to begin (common/follow/DESIGN, Gaps) */
		buf_clear(&text);
		op_stream_sequence(&text, (struct op_stream_at){ x->lost_time, OP_STREAM_LAST });
		json_put_string(w, "LastLostSequenceNumber", buf_view(&text));
	}
	buf_fini(&text);
	api_end(q);
}

/* --- the position ------------------------------------------------------------------------------------------------- */

/* TRIM_HORIZON. */
static void seek_first(const struct op_stream_shard *s, const struct op_stream *stream, struct op_stream_iterator *i)
{
	i->at = op_stream_start(s->after, stream);
	i->oldest = true;
}

static void seek_time(const struct api_req *q, struct op_stream_iterator *i)
{
	struct op_stream_at at = { time_of(q) * 1000 - 1, OP_STREAM_LAST };

	if (op_stream_is_before(i->at, at))
		i->at = at;
}

/*
 * False if the sequence number is outside the shard.  No change has the shard's StartingSequenceNumber, so that number
 * means the oldest remaining change.
 */
static bool seek_sequence(const struct api_req *q, const struct op_stream_shard *s, const struct op_stream *stream,
                          struct seek *x)
{
	struct op_stream_at at, first = op_stream_first(s->after, stream);

	x->split = s->upto != stream->ended_ms * 1000 ? s->upto : 0;
	if (!op_stream_sequence_read(q->m[API_SEQUENCE_NUMBER].s, &at) || op_stream_is_before(at, x->i.at) ||
	    (x->split > 0 && at.time > x->split))
		return false;
	if (at.time == first.time && at.n == first.n)
		return true;
	x->sequence = at;
	x->i.at = has_type(q, "AT_SEQUENCE_NUMBER") ? op_stream_before(at) : at;
	x->i.oldest = false;
	return true;
}

static void refuse_sequence(struct api_req *q)
{
	api_refuse(q, RESULT_INVALID, "Invalid SequenceNumber for the shard");
}

/* --- what only replicas know -------------------------------------------------------------------------------------- */

static void on_latest(struct api_req *q, enum result result, const struct msg_changes_page *m)
{
	struct seek *x = q->own;

	if (result == RESULT_OK)
		x->i.at = (struct op_stream_at){ m->next_time, m->next_n };
	/* NOT_READY: the stream is only beginning, and all its changes are still to come. */
	if (result == RESULT_OK || result == RESULT_NOT_READY)
		answer(q, &x->i);
	else
		api_refuse(q, result == RESULT_STALE_SCHEMA ? RESULT_NO_TABLE : result, NULL);
}

/* The changes of one log entry are trimmed together.  So AT_SEQUENCE_NUMBER needs the whole entry. */
static struct op_stream_at oldest_needed(const struct api_req *q)
{
	const struct seek *x = q->own;

	return has_type(q, "AT_SEQUENCE_NUMBER") ? op_stream_before((struct op_stream_at){ x->sequence.time, 0 })
	                                         : x->sequence;
}

/*
 * A follower of ddb makes such a number from a time, to find out where the stream begins (common/follow/DESIGN, Gaps).
 * A replica that has not begun the stream cannot tell, and a wrong answer would later look like a gap.
 */
static bool seeks_beginning(const struct api_req *q)
{
	const struct seek *x = q->own;

	return x->i.after == x->ask.m.stream * 1000 && x->sequence.n == OP_STREAM_LAST; /* a first shard */
}

/* If no replica answers, GetRecords will find out. */
static void on_oldest(struct api_req *q, enum result result, const struct msg_changes_page *m)
{
	struct seek *x = q->own;

	if (result == RESULT_OK)
		x->lost_time = x->split > 0 && x->split < m->lost_time ? x->split : m->lost_time;
	if (result == RESULT_OK && m->missed == MSG_MISSED_LOST)
		op_stream_ask_refuse_lost(&x->ask, x->split);
	else if (result == RESULT_OK && m->missed != MSG_MISSED_NOTHING)
		api_refuse(q, RESULT_TRIMMED, NULL);
	else if (result == RESULT_NOT_READY && seeks_beginning(q))
		api_refuse(q, RESULT_UNAVAILABLE, "The stream has not begun in this shard yet");
	else
		answer(q, &x->i);
}

/*
 * Flink abandons a shard if GetShardIterator refuses.  If GetRecords refuses, it continues with the remaining changes
 * (cmd/ddb-router/op/DESIGN, Streams).
 */
static bool is_flink(const struct api_req *q)
{
	struct bytes agent = httpmsg_header(http_msg(q->http), "user-agent", NULL);

	return agent.n > 0 && memmem(agent.p, agent.n, FLINK, sizeof FLINK - 1) != NULL;
}

static void check_trimmed(struct api_req *q)
{
	struct seek *x = q->own;

	if (is_flink(q))
		answer(q, &x->i);
	else
		op_stream_ask_changes(&x->ask, oldest_needed(q), 1, 1, on_oldest);
}

static void on_newest(struct api_req *q, enum result result, const struct msg_changes_page *m)
{
	const struct seek *x = q->own;

	if (result == RESULT_OK && x->sequence.time > m->next_time)
		refuse_sequence(q);
	else
		check_trimmed(q);
}

/*
 * A sequence number from the future would hide all changes until then.  But the partition's time may be ahead of the
 * router's clock, so ask the leader.
 */
static void check_sequence(struct api_req *q)
{
	struct seek *x = q->own;

	if (x->sequence.time > clock_wall_us())
		op_stream_ask_newest(&x->ask, on_newest);
	else
		check_trimmed(q);
}

static void on_table_fetched(void *arg, enum result result, struct route_table *t)
{
	struct api_req *q = arg;
	struct seek *x = q->own;

	if (result != RESULT_OK) {
		api_refuse(q, result, NULL);
		return;
	}
	q->table = route_hold(t);
	if (wants_sequence(q))
		op_stream_queue_enter(&x->permit, q, check_sequence);
	else
		op_stream_ask_newest(&x->ask, on_latest);
}

static void free_seek(void *own)
{
	struct seek *x = own;

	op_stream_queue_leave(&x->permit);
	op_stream_ask_fini(&x->ask);
	free(x);
}

static void ask_replicas(struct api_req *q, const struct seek *like, const struct route_whole *t,
                         const struct op_stream *stream)
{
	struct seek *x = mem_copy(like, sizeof *like);
	struct bytes table = BYTES_NONE;

	q->own = x;
	q->own_free = free_seek;
	op_stream_ask_init(&x->ask, q, x->i.group, stream->label_ms);
	buf_clear(&q->key);
	buf_put(&q->key, x->i.key, x->i.key_n);
	attr_s(t->definition, "TableName", &table); /* for a deleted table this differs from the name in the ARN */
	route_fetch(q->r, table, buf_view(&q->key), on_table_fetched, q);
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

/* True for the shard's EndingSequenceNumber.  No change has that number or a later one. */
static bool is_ending(const struct op_stream_shard *s, const struct op_stream *stream, struct op_stream_at at)
{
	struct op_stream_at last = op_stream_last(s->upto, stream);

	return s->upto > 0 && at.time == last.time && at.n == last.n;
}

static void make_iterator(struct api_req *q, const struct op_stream_shard *s, const struct route_whole *t,
                          const struct op_stream *stream)
{
	struct seek x = {
		.i = { .after = s->after, .group = s->group, .range = op_stream_range(s->high, s->upto == 0) },
	};
	bool latest = has_type(q, "LATEST"), closed = s->upto > 0;

	op_stream_key(s->low, &x.i);
	seek_first(s, stream, &x.i);
	if (has_type(q, "AT_TIMESTAMP"))
		seek_time(q, &x.i);
	if (latest && closed)
		x.i.at = OP_STREAM_END;
	if (wants_sequence(q) && !seek_sequence(q, s, stream, &x))
		refuse_sequence(q);
	else if (!wants_sequence(q) && q->m[API_SEQUENCE_NUMBER].given)
		api_refuse(q, RESULT_INVALID,
		           DJSON_PREFIX "SequenceNumber should not be passed for this iterator type");
	else if (latest ? !closed : !x.i.oldest && !is_ending(s, stream, x.sequence))
		ask_replicas(q, &x, t, stream);
	else
		answer(q, &x.i);
}

static void on_stream_found(struct api_req *q, enum result result, const struct route_whole *t,
                            const struct op_stream *stream)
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
		make_iterator(q, s, t, stream);
	op_stream_shards_fini(&all);
}

void op_stream_iterator(struct api_req *q)
{
	const char *why = find_conflict(q);
	struct op_stream_arn at;

	if (!op_stream_arn_read(q->m[API_STREAM_ARN].s, api_arn_accepted(q), &at))
		api_refuse(q, RESULT_INVALID, "Invalid StreamArn");
	else if (why != NULL)
		api_refuse(q, RESULT_INVALID, DJSON_PREFIX "%s", why);
	else
		op_stream_table(q, &at, on_stream_found);
}
