#include "trace/trace.h"

#include <stdlib.h>
#include <string.h>

#include "api/api_arn.h"
#include "api/api_audit.h"
#include "aws/sigv4.h"
#include "base/clock.h"
#include "base/mem.h"
#include "base/text.h"
#include "data/namespace.h"
#include "trace/trace_json.h"
#include "trace/trace_ring.h"

#define FAULTS_BYTES_MAX 128

struct trace_req {
	struct bytes body;
	struct buf tables; /* a list of names */
	struct buf faults; /* their names, with commas */
	bool has_units;
	uint64_t half_units;
	/* of the inner requests that have succeeded */
	unsigned reads, writes;
	uint32_t looked_at;
};

void trace_answer(struct router *r, const struct api_op_table *ops, const struct msg_trace_ask *ask, struct buf *out)
{
	struct buf list = { 0 }, operations = { 0 };
	struct msg_trace_told told;

	if (r->trace == NULL)
		r->trace = trace_ring_new(clock_wall_us());
	told = trace_ring_read(r->trace, ask, clock_ms(), &list);
	for (size_t i = 0; ask->session == 0 && i < ops->n; i++)
		buf_fmt(&operations, "%s ", ops->op[i].name);
	told.operations = buf_view(&operations);
	msg_put_trace_told(out, &told, MSG_VERSION);
	buf_fini(&operations);
	buf_fini(&list);
}

void trace_tick(struct router *r)
{
	if (r->trace == NULL || !trace_ring_is_idle(r->trace, clock_ms()))
		return;
	trace_ring_free(r->trace);
	r->trace = NULL;
}

bool trace_wants_all(const struct router *r)
{
	return r->trace != NULL && trace_ring_wants(r->trace, 0);
}

/* --- while a request runs ----------------------------------------------------------------------------------------- */

void trace_begin(struct api_req *q, struct bytes body)
{
	q->traced = mem_new(sizeof *q->traced);
	q->traced->body = body;
	q->traced->faults.max = FAULTS_BYTES_MAX;
}

static void add_table(void *traced, struct bytes name)
{
	struct trace_req *t = traced;
	struct bytes rest = buf_view(&t->tables), known;
	unsigned n = 0;

	name = api_table_name(name);
	for (; msg_list_next(&rest, &known); n++)
		if (bytes_eq(known, name))
			return;
	if (n < API_TABLES_MAX && name.n <= TABLE_NAME_MAX)
		buf_lenbytes(&t->tables, name);
}

void trace_table(struct api_req *q, struct bytes name)
{
	add_table(q->traced, namespace_strip(name));
}

void trace_fault(struct api_req *q, const char *fault)
{
	struct buf *faults = q->traced != NULL ? &q->traced->faults : NULL;

	if (faults != NULL && (faults->n == 0 || memmem(faults->p, faults->n, fault, strlen(fault)) == NULL))
		buf_fmt(faults, "%s%s", faults->n > 0 ? "," : "", fault);
}

void trace_units(const struct api_req *q, uint64_t half_units)
{
	q->traced->has_units = true;
	q->traced->half_units += half_units;
}

static bool writes_one_item(const struct api_op *op)
{
	return op->kind == API_OP_PUT || op->kind == API_OP_UPDATE || op->kind == API_OP_DELETE;
}

void trace_inner(struct api_req *inner, const struct api_outcome *o)
{
	struct trace_req *t = inner->traced;

	if (o->result != RESULT_OK || inner->op->kind == API_OP_CONTROL || inner->op->kind == API_OP_TESTING)
		return;
	if (writes_one_item(inner->op)) {
		t->writes++;
	} else {
		t->reads++;
		t->looked_at += o->looked_at;
	}
}

/* --- the record --------------------------------------------------------------------------------------------------- */

/* The partition key of a Query, once its condition is compiled. */
static void put_query_key(const struct api_req *q, struct item_build *b)
{
	const struct index *x = index_set_find(&q->table->indexes, q->m[API_INDEX_NAME].s);
	const struct key_schema *key = x != NULL ? &x->key : &q->table->table.key;

	for (size_t i = 0; i < key->hash_n && q->key_condition.hash[i].n > 0; i++) {
		item_build_name(b, key->part[i].name);
		item_build_raw(b, q->key_condition.hash[i]);
	}
}

static void put_item_key(const struct api_req *q, struct item_build *b)
{
	const struct key_schema *key = &q->table->table.key;
	struct bytes item = q->m[q->op->kind == API_OP_PUT ? API_ITEM : API_KEY].s;
	struct value v;

	for (size_t i = 0; item.n > 0 && i < key->n; i++) {
		if (item_get(item, key->part[i].name, &v) && v.raw.n <= 2 * KEY_PARTITION_BYTES_MAX) {
			item_build_name(b, key->part[i].name);
			item_build_raw(b, v.raw);
		}
	}
}

/* Empty if the request has none, or was refused before its table was known. */
static struct bytes key_of(const struct api_req *q, bool ok, struct item_build *b)
{
	if (q->table == NULL)
		return BYTES_NONE;
	item_build_item(b);
	if (q->op->kind == API_OP_GET || writes_one_item(q->op))
		put_item_key(q, b);
	else if (q->op->kind == API_OP_QUERY && ok)
		put_query_key(q, b);
	return item_build_close(b) && item_count(item_build_view(b)) > 0 ? item_build_view(b) : BYTES_NONE;
}

/* The figures of a request that has succeeded.  Each is 1 more than its value (messages.def). */
static void count_items(const struct api_req *q, const struct trace_json_request *asked,
                        const struct trace_json_answer *got, struct msg_traced *m)
{
	const struct trace_req *t = q->traced;

	if (t->has_units)
		m->half_units = t->half_units + 1;
	if (got->unprocessed > 0)
		m->unprocessed = got->unprocessed + 1;
	if (writes_one_item(q->op))
		m->written = 2;
	else if (q->op->kind == API_OP_WRITES)
		m->written = asked->writes - got->unprocessed + 1;
	else if (t->writes > 0 || asked->writes > 0)
		m->written = t->writes + asked->writes + 1;
	if (t->reads > 0)
		m->read = t->looked_at + 1;
	else if (q->op->kind == API_OP_QUERY || q->op->kind == API_OP_SCAN)
		m->read = got->scanned + 1;
	else if (q->op->kind == API_OP_GET || q->op->kind == API_OP_GETS || (m->written == 0 && got->items > 0))
		m->read = got->items + 1;
	if (m->read > 0 || q->op->kind == API_OP_SEARCH)
		m->returned = got->items + 1;
}

static void record(const struct api_req *q, int status, const char *error, const struct trace_json_answer *got)
{
	struct trace_req *t = q->traced;
	struct msg_traced m = { .time = clock_wall_us(),
		                .took = clock_us() - q->start_us,
		                .operation = bytes_str(q->op->name),
		                .access_key = q->caller->key_id,
		                .index = text_cut(q->m[API_INDEX_NAME].s, TRACE_TEXT_BYTES_MAX),
		                .status = (uint16_t)status,
		                .fault = buf_view(&t->faults) };
	struct trace_json_request asked;
	struct item_build key;

	trace_json_request_init(&asked, t->body, add_table, t);
	item_build_init(&key);
	m.tables = buf_view(&t->tables);
	m.statement = text_cut(asked.statement, TRACE_TEXT_BYTES_MAX);
	m.key = key_of(q, status == 200, &key);
	if (status == 200) {
		count_items(q, &asked, got, &m);
	} else {
		m.error = bytes_str(error);
		m.message = text_cut(got->message, TRACE_TEXT_BYTES_MAX);
	}
	trace_ring_add(q->r->trace, &m);
	item_build_fini(&key);
	trace_json_request_fini(&asked);
}

void trace_end(struct api_req *q, int status, const char *error, struct bytes answer)
{
	if (q->r->trace != NULL && trace_ring_wants(q->r->trace, clock_us() - q->start_us)) {
		struct trace_json_answer got;

		trace_json_answer_init(&got, answer);
		record(q, status, error, &got);
		trace_json_answer_fini(&got);
	}
	buf_fini(&q->traced->tables);
	buf_fini(&q->traced->faults);
	free(q->traced);
	q->traced = NULL;
}

void trace_refusal(struct router *r, struct http_req *http, int status, const char *error, const char *message)
{
	const struct httpmsg *m = http_msg(http);
	struct sigv4_req claim = { .query = m->query, .headers = m->headers, .headers_n = m->headers_n };
	struct bytes target = httpmsg_header(m, "x-amz-target", NULL), key = sigv4_credential(&claim).id;
	const uint8_t *dot = target.n > 0 ? memchr(target.p, '.', target.n) : NULL;

	if (target.n == 0 || !trace_wants_all(r)) /* without a target: a health check, or no client of the API */
		return;
	if (dot != NULL && bytes_starts(target, BYTES_LIT("DynamoDB")))
		target = (struct bytes){ dot + 1, (size_t)(target.p + target.n - dot) - 1 };
	if (key.n > API_AUDIT_KEY_SHOWN_MAX)
		key.n = API_AUDIT_KEY_SHOWN_MAX;
	trace_ring_add(r->trace, &(struct msg_traced){
					 .time = clock_wall_us(),
					 .operation = text_cut(target, TRACE_TEXT_BYTES_MAX),
					 .access_key = key,
					 .status = (uint16_t)status,
					 .error = bytes_str(error),
					 .message = message != NULL ? text_cut(bytes_str(message), TRACE_TEXT_BYTES_MAX)
	                                                            : BYTES_NONE });
}
