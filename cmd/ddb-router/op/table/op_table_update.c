/*
 * UpdateTable.  When it answers, all changes except those of indexes and replicas are in effect.  The answer still says
 * UPDATING, as DynamoDB's does.
 */
#include "api/api_answer.h"
#include "base/clock.h"
#include "op/table/op_replica.h"
#include "op/table/op_table.h"
#include "op/table/op_table_change.h"

/* clang-format off */
const uint16_t op_table_update_members[] = {
	API_ATTRIBUTE_DEFINITIONS, API_TABLE_NAME, API_BILLING_MODE, API_PROVISIONED_THROUGHPUT,
	API_GLOBAL_INDEX_UPDATES, API_STREAM, API_SSE, API_REPLICA_UPDATES, API_TABLE_CLASS, API_DELETION_PROTECTION,
	API_MULTI_REGION, API_GLOBAL_TABLE_WITNESSES, API_GLOBAL_TABLE_SETTINGS, API_ON_DEMAND_THROUGHPUT,
	API_WARM_THROUGHPUT, API_DISASSOCIATION_PROTECTION, API_VECTOR_INDEX_UPDATES, API_NO_MEMBER,
};
/* clang-format on */

static enum result change_definition(struct api_req *q, struct bytes old)
{
	struct op_table_spec *s = op_table_spec_of(q);

	buf_set(&s->old, old);
	return op_table_change(q, old, clock_wall_us() / 1000, &q->item, &q->failed);
}

static void on_changed(struct api_req *q, struct bytes definition)
{
	bool slow = q->m[API_BILLING_MODE].given || q->m[API_PROVISIONED_THROUGHPUT].given || q->m[API_STREAM].given ||
	            q->m[API_TABLE_CLASS].given || op_table_spec_of(q)->updates.n > 0 ||
	            op_table_spec_of(q)->vector_updates.n > 0;
	struct json_write *w = api_begin(q);

	json_write_name(w, "TableDescription");
	op_table_write(w, definition,
	               (struct op_table_view){ .scope = api_arn_own(q),
	                                       .status = slow ? "UPDATING" : NULL,
	                                       .old = buf_view(&op_table_spec_of(q)->old) });
	api_end(q);
}

void op_table_update(struct api_req *q)
{
	op_table_change_validate(q, &q->failed);
	if (q->failed.n > 0)
		api_fail(q, RESULT_INVALID, buf_view(&q->failed));
	else if (q->m[API_GLOBAL_TABLE_SETTINGS].given)
		api_refuse(q, RESULT_NOT_SUPPORTED, "Replicas in other accounts are not supported yet");
	else if (q->m[API_REPLICA_UPDATES].given)
		op_replica_update(q);
	else
		op_table_edit(q, q->m[API_TABLE_NAME].s, change_definition, on_changed);
}
