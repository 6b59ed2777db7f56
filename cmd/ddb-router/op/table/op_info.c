#include "api/api_admin.h"
#include "api/api_answer.h"
#include "base/mem.h"
#include "op/table/op_index.h"
#include "op/table/op_info.h"
#include "op/table/op_table.h"

const uint16_t op_info_endpoints_members[] = { API_NO_MEMBER };
const uint16_t op_info_limits_members[] = { API_NO_MEMBER };
const uint16_t op_info_none_members[] = { API_NO_MEMBER };
const uint16_t op_info_insights_members[] = { API_TABLE_NAME, API_INDEX_NAME, API_NO_MEMBER };
const uint16_t op_info_kinesis_members[] = { API_TABLE_NAME, API_NO_MEMBER };

void op_info_endpoints(struct api_req *q)
{
	struct bytes host = httpmsg_header(http_msg(q->http), "host", NULL);
	struct json_write *w = api_begin(q);

	json_write_name(w, "Endpoints");
	json_write_array(w);
	json_write_object(w);
	json_write_name(w, "Address");
	json_write_string(w, bytes_utf8(host) ? host : BYTES_NONE);
	json_write_name(w, "CachePeriodInMinutes");
	json_write_u64(w, 1440);
	json_write_object_end(w);
	json_write_array_end(w);
	api_end(q);
}

void op_info_limits(struct api_req *q)
{
	static const char *const names[] = { "AccountMaxReadCapacityUnits", "AccountMaxWriteCapacityUnits",
		                             "TableMaxReadCapacityUnits", "TableMaxWriteCapacityUnits" };
	static const uint64_t usual[] = { 80000, 80000, 40000, 40000 };
	const struct throughput_limits *f = &q->r->limits;
	const uint64_t given[] = { f->account_read, f->account_write, f->table_read, f->table_write };
	struct json_write *w = api_begin(q);

	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		json_write_name(w, names[i]);
		json_write_u64(w, given[i] > 0 ? given[i] : usual[i]);
	}
	api_end(q);
}

/* --- features that ddb lacks: the answer is that the table does not use them -------------------------------------- */

void op_info_none(struct api_req *q)
{
	struct json_write *w = api_begin(q);

	json_write_name(w, q->op->list);
	json_write_array(w);
	json_write_array_end(w);
	api_end(q);
}

static struct json_write *begin_table(struct api_req *q)
{
	struct json_write *w = api_begin(q);

	json_write_name(w, "TableName");
	json_write_string(w, q->m[API_TABLE_NAME].s);
	return w;
}

static void answer_insights(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct bytes index = q->m[API_INDEX_NAME].s;
	struct json_write *w;

	if (!op_table_definition_ok(q, result, m))
		return;
	if (index.n > 0 && item_count(op_index_in(m->body, index)) == 0) {
		api_fail(q, RESULT_NO_TABLE, BYTES_NONE);
		return;
	}
	w = begin_table(q);
	if (index.n > 0) {
		json_write_name(w, "IndexName");
		json_write_string(w, index);
	}
	json_write_name(w, "ContributorInsightsStatus");
	json_write_str(w, "DISABLED");
	api_end(q);
}

void op_info_insights(struct api_req *q)
{
	api_admin(q, "describe", q->m[API_TABLE_NAME].s, BYTES_NONE, 0, answer_insights);
}

static void answer_kinesis(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct json_write *w;

	if (!op_table_definition_ok(q, result, m))
		return;
	w = begin_table(q);
	json_write_name(w, "KinesisDataStreamDestinations");
	json_write_array(w);
	json_write_array_end(w);
	api_end(q);
}

void op_info_kinesis(struct api_req *q)
{
	api_admin(q, "describe", q->m[API_TABLE_NAME].s, BYTES_NONE, 0, answer_kinesis);
}
