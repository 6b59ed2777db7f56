#include "api/api_admin.h"
#include "api/api_answer.h"
#include "base/mem.h"
#include "op/table/op_info.h"
#include "op/table/op_table.h"

const uint16_t op_info_endpoints_members[] = { API_NO_MEMBER };
const uint16_t op_info_limits_members[] = { API_NO_MEMBER };
const uint16_t op_info_none_members[] = { API_NO_MEMBER };
const uint16_t op_info_kinesis_members[] = { API_TABLE_NAME, API_NO_MEMBER };
const uint16_t op_info_no_kinesis_members[] = { API_TABLE_NAME, API_NO_MEMBER };

void op_info_endpoints(struct api_req *q)
{
	struct bytes host = httpmsg_header(http_msg(q->http), "host", NULL);
	struct json_write *w = api_begin(q);

	json_put_array(w, "Endpoints");
	json_write_object(w);
	json_put_string(w, "Address", bytes_utf8(host) ? host : BYTES_NONE);
	json_put_u64(w, "CachePeriodInMinutes", 1440);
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

	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		json_put_u64(w, names[i], given[i] > 0 ? given[i] : usual[i]);
	api_end(q);
}

/* --- features that ddb lacks: the answer is that the table does not use them -------------------------------------- */

void op_info_none(struct api_req *q)
{
	struct json_write *w = api_begin(q);

	json_put_array(w, q->op->list);
	json_write_array_end(w);
	api_end(q);
}

static void answer_kinesis(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct json_write *w;

	if (!op_table_definition_ok(q, result, m))
		return;
	w = api_begin(q);
	json_put_string(w, "TableName", q->m[API_TABLE_NAME].s);
	json_put_array(w, "KinesisDataStreamDestinations");
	json_write_array_end(w);
	api_end(q);
}

void op_info_kinesis(struct api_req *q)
{
	api_admin(q, admin_describe(q->m[API_TABLE_NAME].s), answer_kinesis);
}

void op_info_no_kinesis(struct api_req *q)
{
	api_refuse(q, RESULT_NOT_SUPPORTED,
	           "%s is not supported: ddb has no Kinesis destinations. Enable the table's stream, and read it with "
	           "DynamoDB Streams, ddb-trigger(8) or ddb-tail(1)",
	           q->op->name);
}
