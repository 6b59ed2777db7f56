/* op_tx_client: sends requests for transactions to the fake of op_tx_fake.h, and checks their answers. */
#ifndef T_OP_TX_CLIENT_H
#define T_OP_TX_CLIENT_H

#include "cmd/ddb-router/op/tx/op_tx.h"
#include "cmd/ddb-router/api/api_parse.h"
#include "cmd/ddb-router/route/call.h"
#include "data/attr.h"
#include "op_tx_fake.h"

static void set_up(void)
{
	static const char *const names[] = { "one", "two" };

	memset(&fake, 0, sizeof fake);
	fake.router.hasher = key_hasher_new();
	fake.router.loop = uv_default_loop();
	item_build_init(&fake.build);
	for (size_t i = 0; i < 2; i++) {
		fake.table[i].table.name = bytes_str(names[i]);
		fake.table[i].table.id = 5 + i;
		fake.table[i].table.status = TABLE_ACTIVE;
		fake.table[i].table.key = (struct key_schema){ .part = { { BYTES_LIT("pk"), ITEM_S } }, .n = 1, .hash_n = 1 };
	}
	fake.ledger.table.status = TABLE_ACTIVE;
	fake.ledger.table.id = 4;
	fake.ledger.table.key = fake.table[0].table.key;
}

static void clear_rows(void)
{
	for (size_t i = 0; i < ROWS_MAX; i++) {
		free((void *)fake.row[i].key.p);
		free((void *)fake.row[i].item.p);
		fake.row[i] = (struct row){ .key = BYTES_NONE };
	}
}

static unsigned rows(void)
{
	unsigned n = 0;

	for (size_t i = 0; i < ROWS_MAX; i++)
		n += fake.row[i].item.p != NULL;
	return n;
}

static void tear_down(void)
{
	CHECK_INT(fake.router.held_bytes, 0);
	CHECK_INT(fake.router.tx_behind, 0);
	CHECK_INT(fake.table[0].refs, 0);
	CHECK_INT(fake.table[1].refs, 0);
	CHECK_INT(fake.ledger.refs, 0);
	clear_rows();
	key_hasher_free(fake.router.hasher);
	item_build_fini(&fake.build);
	buf_fini(&fake.router.tx_sessions);
	buf_fini(&fake.router.tx_absent);
	buf_fini(&fake.record_results);
	free((void *)fake.ledger.table.definition.p);
	buf_fini(&fake.out);
	buf_fini(&fake.message);
}

/* Everything until nothing is under way, behind the client's back too; backwards: the newest call first. */
static void pump(bool backwards)
{
	while (fake.served < fake.ncalls || !fake.ended || (fake.router.tx_gathered_n > 0 && !fake.hurries)) {
		if (fake.served == fake.ncalls) {
			uv_run(fake.router.loop, UV_RUN_ONCE);
			fake.pauses++;
			continue;
		}
		if (backwards) {
			struct call_request last = fake.call[fake.ncalls - 1];
			struct route_table *t = fake.call_table[fake.ncalls - 1];

			memmove(&fake.call[fake.served + 1], &fake.call[fake.served], (fake.ncalls - 1 - fake.served) * sizeof last);
			memmove(&fake.call_table[fake.served + 1], &fake.call_table[fake.served],
			        (fake.ncalls - 1 - fake.served) * sizeof t);
			fake.call[fake.served] = last;
			fake.call_table[fake.served] = t;
		}
		serve_one(fake.served++);
	}
	if (!fake.hurries)
		uv_run(fake.router.loop, UV_RUN_NOWAIT);
}

static void request(const char *op, const char *body, bool backwards)
{
	bool get = strcmp(op, "TransactGetItems") == 0;
	struct api_op row = { .name = op, .read = op_tx_read, .kind = get ? API_OP_GETS : API_OP_WRITES };
	struct api_req *q = mem_new(sizeof *q);

	row.run = get ? op_tx_get : op_tx_write;
	row.members = get ? op_tx_get_members : op_tx_write_members;
	q->op = &row;
	q->r = &fake.router;
	fake.router.region = "us-east-1";
	fake.router.account = CLUSTER_ACCOUNT;
	q->deadline_ms = clock_ms() + (fake.patience_ms > 0 ? fake.patience_ms : ROUTER_DEADLINE_MS);
	item_build_init(&q->item);
	item_build_init(&q->value);
	json_read_init(&q->json, BYTES_NONE, JSON_DEPTH_MAX);
	fake.ended = false;
	fake.ncalls = fake.served = 0;
	fake.n_ledger = fake.n_prepare = fake.n_finish = fake.n_commit = fake.n_get = fake.n_one_phase = fake.n_inquire = 0;
	fake.refused = RESULT_OK;
	buf_clear(&fake.message);
	buf_clear(&fake.out);
	if (api_parse(q, bytes_str(body)))
		row.run(q);
	pump(backwards);
	CHECK(fake.ended);
	json_read_fini(&q->json);
	item_build_fini(&q->item);
	item_build_fini(&q->value);
	expr_subst_fini(&q->subst);
	buf_fini(&q->values);
	buf_fini(&q->failed);
	buf_fini(&q->invalid);
	free(q);
}

static void answered(const char *json)
{
	buf_u8(&fake.out, 0);
	CHECK_INT(fake.refused, RESULT_OK);
	CHECK_STR((const char *)fake.out.p, json);
}

static void refused(enum result result, const char *message)
{
	buf_u8(&fake.message, 0);
	CHECK_INT(fake.refused, result);
	CHECK_STR((const char *)fake.message.p, message);
}

static void write_items(const char *items, const char *rest)
{
	struct buf b = { 0 };

	buf_fmt(&b, "{\"TransactItems\":[%s]%s}", items, rest);
	buf_u8(&b, 0);
	request("TransactWriteItems", (const char *)b.p, false);
	buf_fini(&b);
}

static inline void get_items(const char *items, const char *rest)
{
	struct buf b = { 0 };

	buf_fmt(&b, "{\"TransactItems\":[%s]%s}", items, rest);
	buf_u8(&b, 0);
	request("TransactGetItems", (const char *)b.p, true);
	buf_fini(&b);
}

static inline struct bytes small_item(void)
{
	struct item_build *b = &fake.build;

	item_build_reset(b);
	item_build_item(b);
	item_build_name(b, BYTES_LIT("pk")), item_build_s(b, BYTES_LIT("x"));
	item_build_close(b);
	return bytes_copy(item_build_view(b));
}

#define K(k) "{\"pk\":{\"S\":\"" k "\"}}"
#define PUT(t, k) "{\"Put\":{\"TableName\":\"" t "\",\"Item\":" K(k) "}}"
#define DELETE(t, k) "{\"Delete\":{\"TableName\":\"" t "\",\"Key\":" K(k) "}}"
#define UPDATE(t, k) "{\"Update\":{\"TableName\":\"" t "\",\"Key\":" K(k) ",\"UpdateExpression\":\"SET a = :a\"," \
	"\"ExpressionAttributeValues\":{\":a\":{\"N\":\"1\"}}}}"
#define CHECKED(t, k) "{\"ConditionCheck\":{\"TableName\":\"" t "\",\"Key\":" K(k) "," \
	"\"ConditionExpression\":\"attribute_exists(pk)\",\"ReturnValuesOnConditionCheckFailure\":\"ALL_OLD\"}}"
#define GET(t, k) "{\"Get\":{\"TableName\":\"" t "\",\"Key\":" K(k) "}}"
#define ALL PUT("one", "k0") "," UPDATE("one", "k1") "," DELETE("two", "k2") "," CHECKED("two", "k3")
#define TOKEN ",\"ClientRequestToken\":\"t\""
#define CANCELLED "{\"type\":\"TransactionCanceledException\",\"Message\":\"Transaction cancelled, please refer " \
	"cancellation reasons for specific reasons ["
#define NONE "{\"Code\":\"None\"}"

#endif
