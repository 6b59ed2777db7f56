/* ListStreams and DescribeStream. */
#include "api/api_admin.h"
#include "api/api_answer.h"
#include "api/api_arn.h"
#include "api/api_validate.h"
#include "op/stream/op_stream.h"

#include "base/clock.h"
#include "data/attr.h"
#include "op/table/op_table_model.h"

#define LIST_MAX 100

const uint16_t op_stream_list_members[] = { API_TABLE_NAME, API_LIMIT, API_EXCLUSIVE_START_STREAM, API_NO_MEMBER };
const uint16_t op_stream_describe_members[] = { API_STREAM_ARN, API_LIMIT, API_EXCLUSIVE_START_SHARD, API_SHARD_FILTER,
	                                        API_NO_MEMBER };

static void write_text(struct json_write *w, const char *name, struct buf *text)
{
	json_put_string(w, name, buf_view(text));
	buf_clear(text);
}

static size_t limit_of(const struct api_req *q)
{
	return q->m[API_LIMIT].given ? (size_t)q->m[API_LIMIT].i : LIST_MAX;
}

/* --- ListStreams -------------------------------------------------------------------------------------------------- */

/*
 * m->body has for each stream its label as u64, and its table's name.  A full page has LastEvaluatedStreamArn even if
 * nothing follows.
 */
static void answer_list(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct msg_listed_stream s = { .next = m->body };
	struct buf arn = { 0 }, label = { 0 };
	struct json_write *w;
	size_t n = 0;

	if (result != RESULT_OK) {
		api_fail(q, result, m->text);
		return;
	}
	w = api_begin(q);
	json_put_array(w, "Streams");
	for (; admin_streams_answer(s.next, &s); n++) {
		buf_clear(&arn);
		op_stream_arn(&arn, api_arn_own(q), s.table, s.label);
		op_stream_label(&label, s.label);
		json_write_object(w);
		json_put_string(w, "StreamArn", buf_view(&arn));
		json_put_string(w, "TableName", s.table);
		write_text(w, "StreamLabel", &label);
		json_write_object_end(w);
	}
	json_write_array_end(w);
	if (n > 0 && n == limit_of(q))
		write_text(w, "LastEvaluatedStreamArn", &arn);
	buf_fini(&arn);
	buf_fini(&label);
	api_end(q);
}

void op_stream_list(struct api_req *q)
{
	struct bytes start = q->m[API_EXCLUSIVE_START_STREAM].s;
	struct op_stream_arn at = { .table = BYTES_NONE };
	struct msg_streams_ask after;

	if (limit_of(q) > LIST_MAX) {
		api_refuse(q, RESULT_INVALID, DJSON_PREFIX "Limit cannot be greater than the maximum allowed size: %d",
		           LIST_MAX);
		return;
	}
	if (start.n > 0 && !op_stream_arn_read(start, api_arn_accepted(q), &at)) {
		api_refuse(q, RESULT_INVALID, "Invalid StreamArn");
		return;
	}
	after = (struct msg_streams_ask){ at.label_ms, at.table };
	api_admin(q,
	          admin_limited(admin_streams(q->m[API_TABLE_NAME].s, start.n > 0 ? &after : NULL),
	                        (uint32_t)limit_of(q)),
	          answer_list);
}

/* --- DescribeStream ----------------------------------------------------------------------------------------------- */

/*
 * The filter's Type is stored as the member's value.  Its ShardId is stored as API_SHARD_ID, which DescribeStream does
 * not otherwise use.
 */
enum djson_result op_stream_read(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e)
{
	struct op_table_field f[] = { OP_TABLE_FIELD("Type", JSON_STRING), OP_TABLE_FIELD("ShardId", JSON_STRING) };
	enum djson_result result = op_table_model_read(r, f, 2, e);

	q->m[m].s = f[0].s;
	q->m[API_SHARD_ID] = (struct api_value){ .given = f[1].given, .s = f[1].s };
	return result;
}

void op_stream_validate(struct api_req *q)
{
	static const uint16_t filter[] = { API_SHARD_ID | API_REQUIRED, API_NO_MEMBER };
	struct bytes type = q->m[API_SHARD_FILTER].s;

	if (type.p != NULL && !bytes_is(type, "CHILD_SHARDS"))
		api_constraint(q, "shardFilter.type", type, "Member must satisfy enum value set: [CHILD_SHARDS]");
	else if (type.p != NULL || q->m[API_SHARD_ID].given)
		api_validate_inner(q, "shardFilter.", filter, NULL);
}

static void write_range(struct json_write *w, const struct op_stream_shard *s, const struct op_stream *stream)
{
	struct buf text = { 0 };

	json_put_object(w, "SequenceNumberRange");
	op_stream_sequence(&text, op_stream_first(s->after, stream));
	write_text(w, "StartingSequenceNumber", &text);
	if (s->upto > 0) {
		op_stream_sequence(&text, op_stream_last(s->upto, stream));
		write_text(w, "EndingSequenceNumber", &text);
	}
	json_write_object_end(w);
	buf_fini(&text);
}

static void write_shard(struct json_write *w, const struct op_stream_shard *s, const struct op_stream *stream)
{
	struct buf text = { 0 };

	json_write_object(w);
	op_stream_id(&text, stream, s->after, s->group);
	write_text(w, "ShardId", &text);
	write_range(w, s, stream);
	if (s->parent_group > 0) {
		op_stream_id(&text, stream, s->parent_after, s->parent_group);
		write_text(w, "ParentShardId", &text);
	}
	json_write_object_end(w);
	buf_fini(&text);
}

static bool is_wanted(const struct api_req *q, const struct op_stream_shard *s, const struct op_stream *stream)
{
	uint64_t after, group;

	if (q->m[API_SHARD_FILTER].given && q->m[API_SHARD_ID].given)
		return op_stream_id_read(q->m[API_SHARD_ID].s, stream, &after, &group) && s->parent_after == after &&
		       s->parent_group == group;
	/* The shard with which the last page ended may be gone by now. */
	return !op_stream_id_read(q->m[API_EXCLUSIVE_START_SHARD].s, stream, &after, &group) || s->after > after ||
	       (s->after == after && s->group > group);
}

static void write_shards(struct json_write *w, const struct api_req *q, const struct route_whole *t,
                         const struct op_stream *stream)
{
	const struct op_stream_shard *last = NULL;
	struct op_stream_shards all;
	struct buf text = { 0 };
	bool more = false;
	size_t n = 0;

	op_stream_shards(t, stream, clock_wall_us() / 1000, &all);
	json_put_array(w, "Shards");
	for (size_t i = 0; i < all.n && !more; i++) {
		if (!is_wanted(q, &all.v[i], stream))
			continue;
		more = n == limit_of(q);
		if (more)
			break;
		last = &all.v[i];
		write_shard(w, last, stream);
		n++;
	}
	json_write_array_end(w);
	if (more && last != NULL) {
		op_stream_id(&text, stream, last->after, last->group);
		write_text(w, "LastEvaluatedShardId", &text);
	}
	buf_fini(&text);
	op_stream_shards_fini(&all);
}

static void write_key(struct json_write *w, struct bytes definition)
{
	struct value v;

	item_get(definition, BYTES_LIT("KeySchema"), &v);
	json_put_array(w, "KeySchema");
	for (struct item_iter it = item_iter(v.body); item_next_value(&it, &v);) {
		static const char *const names[] = { "AttributeName", "KeyType" };

		json_write_object(w);
		for (size_t i = 0; i < 2; i++) {
			struct bytes s;

			attr_s(v.body, names[i], &s);
			json_put_string(w, names[i], s);
		}
		json_write_object_end(w);
	}
	json_write_array_end(w);
}

static void answer_description(struct api_req *q, enum result result, const struct route_whole *t,
                               const struct op_stream *s)
{
	struct bytes arn = q->m[API_STREAM_ARN].s;
	struct op_stream_arn at;
	struct buf label = { 0 };
	struct json_write *w;

	op_stream_arn_read(arn, api_arn_accepted(q), &at);
	if (result == RESULT_NO_TABLE) {
		api_refuse(q, RESULT_NO_TABLE, "Requested resource not found: Stream: %.*s not found", BYTES_ARG(arn));
		return;
	}
	if (result != RESULT_OK) {
		api_refuse(q, result, NULL);
		return;
	}
	w = api_begin(q);
	json_put_object(w, "StreamDescription");
	json_put_string(w, "StreamArn", arn);
	op_stream_label(&label, s->label_ms);
	write_text(w, "StreamLabel", &label);
	json_put_str(w, "StreamStatus",
	             s->ended_ms > 0                                  ? "DISABLED"
	             : attr_has(t->definition, TABLE_STREAM_ENABLING) ? "ENABLING"
	                                                              : "ENABLED");
	json_put_string(w, "StreamViewType", s->view);
	api_answer_time(w, "CreationRequestDateTime", s->label_ms * 1000);
	json_put_string(w, "TableName", at.table);
	write_key(w, t->definition);
	write_shards(w, q, t, s);
	json_write_object_end(w);
	buf_fini(&label);
	api_end(q);
}

void op_stream_describe(struct api_req *q)
{
	struct op_stream_arn at;

	if (!op_stream_arn_read(q->m[API_STREAM_ARN].s, api_arn_accepted(q), &at))
		api_refuse(q, RESULT_INVALID, "Invalid StreamArn");
	else if (limit_of(q) > LIST_MAX)
		api_refuse(q, RESULT_INVALID, DJSON_PREFIX "Limit cannot be greater than the maximum: %d", LIST_MAX);
	else
		op_stream_table(q, &at, answer_description);
}
