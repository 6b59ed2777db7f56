/*
 * DescribeTable, ListTables, and changes of definitions.  autoadmin reads and changes the catalogue.  A table is shown
 * as ACTIVE only when the routing map agrees.
 */
#include <stdio.h>
#include <stdlib.h>

#include "api/api_admin.h"
#include "api/api_answer.h"
#include "api/api_arn.h"
#include "api/api_namespace.h"
#include "api/api_validate.h"
#include "base/clock.h"
#include "base/mem.h"
#include "data/attr.h"
#include "op/table/op_index.h"
#include "op/table/op_table.h"
#include "proto/msg.h"

#define LIST_MAX 100

const uint16_t op_table_describe_members[] = { API_TABLE_NAME, API_NO_MEMBER };
const uint16_t op_table_list_members[] = { API_EXCLUSIVE_START_TABLE_NAME, API_LIMIT, API_NO_MEMBER };

/* --- describe ----------------------------------------------------------------------------------------------------- */

static void free_definition(void *own)
{
	struct buf *b = own;

	buf_fini(b);
	free(b);
}

static void keep_definition(struct api_req *q, struct bytes definition)
{
	q->own = mem_new(sizeof(struct buf));
	q->own_free = free_definition;
	buf_bytes(q->own, definition);
}

static void answer_table(struct api_req *q, struct bytes definition, struct op_table_view view)
{
	struct json_write *w = api_begin(q);

	view.scope = api_arn_own(q);
	json_write_name(w, "Table");
	op_table_write(w, definition, view);
	api_end(q);
}

bool op_table_resource(struct api_req *q, struct bytes *name)
{
	struct bytes arn = q->m[API_RESOURCE_ARN].s;
	enum result r = api_arn_resource(arn, q->op->name, api_arn_accepted(q), &q->failed);

	*name = api_table_name(arn);
	if (r == RESULT_OK)
		return true;
	api_fail(q, r, buf_view(&q->failed));
	return false;
}

/* These are DynamoDB's messages, including the missing letter.  UntagResource has a shorter one. */
static void refuse_arn(struct api_req *q, struct bytes arn)
{
	struct bytes path = api_table_name(arn);

	if (bytes_ends(bytes_str(q->op->name), BYTES_LIT("ResourcePolicy"))) {
		bool of_stream = bytes_contains(path, BYTES_LIT("/"));

		api_refuse(q, RESULT_NO_TABLE, "Requested resource not found: %s: %.*s not found",
		           of_stream ? "Stream" : "Table", BYTES_ARG(of_stream ? arn : path));
	} else if (q->m[API_TAG_KEYS].given) {
		api_fail(q, RESULT_NO_TABLE, BYTES_NONE);
	} else {
		api_refuse(q, RESULT_NO_TABLE, "Requested resource not found: ResourcArn: %.*s not found",
		           BYTES_ARG(arn));
	}
}

bool op_table_definition_ok(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	bool given = result == RESULT_OK && item_check(m->body);
	struct bytes arn = q->m[API_RESOURCE_ARN].s;

	if (result == RESULT_NO_TABLE && arn.n > 0)
		refuse_arn(q, arn);
	else if (!given)
		api_fail(q, result == RESULT_OK ? RESULT_INTERNAL : result, result == RESULT_OK ? BYTES_NONE : m->text);
	return given;
}

static bool is_older(const struct route_table *t, struct bytes definition)
{
	return t->table.version < attr_number(definition, "Version");
}

/*
 * autoadmin may know a table, or an index, before memds does.  Until memds knows it, requests for its items would fail.
 */
static void on_table_fetched(void *arg, enum result result, struct route_table *t)
{
	struct api_req *q = arg;
	bool serves = result != RESULT_NO_TABLE && (t == NULL || (t->table.status != TABLE_CREATING && !t->closed));
	struct bytes definition = buf_view(q->own);
	bool waits = serves && t != NULL && is_older(t, definition) && !op_index_all_known(definition, &t->indexes);

	answer_table(q, definition,
	             (struct op_table_view){ .status = !serves ? "CREATING"
	                                               : waits ? "UPDATING"
	                                                       : NULL,
	                                     .map = waits ? &t->indexes : NULL });
}

static void answer_from_map(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct json_write *w;

	if (!op_table_definition_ok(q, result, m))
		return;
	w = api_begin(q);
	json_write_name(w, "Table");
	op_table_write(w, m->body, (struct op_table_view){ .scope = api_arn_own(q) });
	json_put_bool(w, "FromRoutingMap", true);
	api_end(q);
}

/* DynamoDB has no such member. */
static void answer_waiting(struct api_req *q, const struct msg_admin_done *m)
{
	struct json_write *w = api_begin(q);

	json_write_name(w, "Table");
	op_table_write(w, m->body, (struct op_table_view){ .scope = api_arn_own(q) });
	json_put_string(w, "DeletionWaitsFor", m->text);
	api_end(q);
}

static void on_table_described(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	if (!op_table_definition_ok(q, result, m))
		return;
	if (table_status_of(m->body) == TABLE_DELETING && m->more) {
		answer_waiting(q, m);
		return;
	}
	if (table_status_of(m->body) != TABLE_ACTIVE) {
		answer_table(q, m->body, (struct op_table_view){ .status = NULL });
		return;
	}
	keep_definition(q, m->body);
	api_namespace_fetch(q, q->m[API_TABLE_NAME].s, BYTES_NONE, on_table_fetched, q);
}

void op_table_describe(struct api_req *q)
{
	api_admin_describe(q, q->m[API_TABLE_NAME].s, on_table_described, answer_from_map);
}

/* --- change ------------------------------------------------------------------------------------------------------- */

static void begin_edit(struct api_req *q);

static void on_edited(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	if (result == RESULT_STALE_SCHEMA && clock_ms() < q->deadline_ms)
		begin_edit(q);
	else if (op_table_definition_ok(q, result, m))
		op_table_spec_of(q)->changed(q, m->body);
}

static void apply_edit(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct op_table_spec *s = op_table_spec_of(q);
	enum result r;

	if (!op_table_definition_ok(q, result, m))
		return;
	if (table_status_of(m->body) == TABLE_CREATING) {
		api_refuse(q, RESULT_IN_USE,
		           "Attempt to change a resource which is still in use: Table is being created: %.*s",
		           BYTES_ARG(s->name));
		return;
	}
	buf_clear(&q->failed);
	r = s->change(q, m->body);
	if (r != RESULT_OK)
		api_fail(q, r, buf_view(&q->failed));
	else
		api_admin(q, admin_update(s->name, item_build_view(&q->item)), on_edited);
}

static void begin_edit(struct api_req *q)
{
	api_admin(q, admin_describe(op_table_spec_of(q)->name), apply_edit);
}

void op_table_edit(struct api_req *q, struct bytes name, enum result (*change)(struct api_req *q, struct bytes old),
                   void (*changed)(struct api_req *q, struct bytes definition))
{
	struct op_table_spec *s = op_table_spec_of(q);

	s->name = name;
	s->change = change;
	s->changed = changed;
	begin_edit(q);
}

/* --- list --------------------------------------------------------------------------------------------------------- */

static void answer_list(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct cur c = cur_of(m->body);
	struct bytes name = BYTES_NONE;
	struct json_write *w;

	if (result != RESULT_OK) {
		api_fail(q, result, m->text);
		return;
	}
	w = api_begin(q);
	json_put_array(w, "TableNames");
	while (!cur_done(&c)) {
		struct bytes next = cur_lenbytes(&c);

		if (c.bad)
			break;
		name = next;
		json_write_string(w, name);
	}
	json_write_array_end(w);
	if (m->more && name.n > 0)
		json_put_string(w, "LastEvaluatedTableName", name);
	api_end(q);
}

void op_table_list(struct api_req *q)
{
	int64_t limit = q->m[API_LIMIT].given ? q->m[API_LIMIT].i : LIST_MAX;
	char text[32];

	if (limit > LIST_MAX) {
		snprintf(text, sizeof text, "%lld", (long long)limit);
		api_constraint(q, "limit", bytes_str(text), "Member must have value less than or equal to 100");
		api_valid_or_refuse(q);
		return;
	}
	api_admin(q, admin_limited(admin_list(q->m[API_EXCLUSIVE_START_TABLE_NAME].s), (uint32_t)limit), answer_list);
}
