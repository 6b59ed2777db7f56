/* tx_fixture: a node alone in its group, and the requests of a coordinator. */
#ifndef T_TX_FIXTURE_H
#define T_TX_FIXTURE_H

#define LOG_SEGMENT_BYTES (16u << 20)              /* for records of more than a megabyte */
#include "cmd/ddb-node/replica/replica_impl.h"

#include <assert.h>
#include <stdlib.h>

#include "check.h"
#include "expr/expr.h"
#include "item/item.h"
#include "item/item_build.h"
#include "data/ledger.h"
#include "base/mem.h"
#include "t/unit/ddb-node/node_stubs.h"

#define SELF 7u
#define WALL 1700000000000000u
#define TX1 BYTES_LIT("transaction-0001")
#define TX2 BYTES_LIT("transaction-0002")
#define LEDGER BYTES_LIT("ledger-row")

struct bench {
	struct fake disk;
	struct store_mem *m;
	struct node *n;
	uint64_t now, rid;
	unsigned asked;                          /* messages to all other nodes */
	unsigned told;                           /* what another node was told last; 0 = nothing */
	unsigned type;                           /* of the last answer, and for whom */
	uint64_t answered;
	struct buf body;
};

static inline void on_send(void *ctx, uint32_t replica, unsigned type, struct bytes body)
{
	struct msg_tx_told m;
	struct bench *b = ctx;

	if (replica != 0 && type == MSG_tx_told && msg_get_tx_told(body, &m, MSG_VERSION))
		b->told = m.state;
	b->asked += replica == 0 && type == MSG_tx_ask;
}

static inline void on_answer(void *ctx, uint64_t conn, uint64_t rid, unsigned type, struct bytes body)
{
	struct bench *b = ctx;

	(void)conn;
	b->type = type;
	b->answered = rid;
	buf_clear(&b->body);
	buf_bytes(&b->body, body);
}

static inline uint64_t on_random(void *ctx)
{
	return fake_random(&((struct bench *)ctx)->disk);
}

static inline uint64_t on_wall(void *ctx)
{
	return WALL + ((struct bench *)ctx)->now;
}

/* Let it do what it can, and time pass. */
static inline void run(struct bench *b, uint64_t us)
{
	for (uint64_t end = b->now + us; b->now < end; b->now += 5000) {
		node_tick(b->n, b->now);
		node_flush(b->n, b->now);
		while (fake_step(&b->disk, replica_wal(b->n))) {
			node_written(b->n, b->now);
			node_flush(b->n, b->now);
		}
		while (store_mem_step(b->m))
			;
		store_mem_poll(b->m);
	}
}

static inline void boot(struct bench *b)
{
	struct node_env env = { b, on_send, on_answer, env_changed, on_random, on_wall, env_healthy, env_room, NULL, NULL };
	struct node_options o;

	node_options_default(&o);
	o.replica.apply_delay_us = 50000;
	b->n = boot_node(&env, &o, SELF, b->now, &b->disk, b->m);
}

static inline void start(struct bench *b)
{
	struct buf config = { 0 };

	*b = (struct bench){ .m = store_mem_new(), .now = 1000000 };
	boot(b);
	entry_put_config(&config, 0, &(struct entry_member){ SELF, PX_STORAGE }, 1);
	assert(node_bootstrap(b->n, &(struct msg_group_create){ .group = 1, .table = 1, .schema = 1, .high = BYTES_LIT("zz"),
		.incarnation = SELF, .config = buf_view(&config), .ballot = PX_BALLOT(1, SELF) }, b->now) == 0);
	buf_fini(&config);
	run(b, 100000);
	assert(replica_find(b->n, 1)->px.ready);
}

static inline void restart(struct bench *b)
{
	node_free(b->n);
	fake_crash(&b->disk, 0);
	store_mem_crash(b->m, NULL, NULL);
	boot(b);
	run(b, 4000000);
	assert(replica_find(b->n, 1)->px.ready);
}

static inline void stop(struct bench *b)
{
	node_free(b->n);
	store_mem_free(b->m);
	fake_fini(&b->disk);
	buf_fini(&b->body);
}

/* --- requests ----------------------------------------------------------------------------------------------------- */

static inline struct bytes item_in(struct buf *out, const char *key, const char *v)
{
	struct item_build b;
	size_t at = out->n;

	item_build_init(&b);
	item_build_item(&b);
	item_build_name(&b, BYTES_LIT("pk"));
	item_build_s(&b, bytes_str(key));
	if (v != NULL) {
		item_build_name(&b, BYTES_LIT("v"));
		item_build_s(&b, bytes_str(v));
	}
	item_build_close(&b);
	assert(item_build_ok(&b));
	buf_bytes(out, item_build_view(&b));
	item_build_fini(&b);
	return (struct bytes){ out->p + at, out->n - at };
}

static inline void add_op(struct buf *ops, uint8_t kind, const char *key, const char *v, const char *condition)
{
	struct buf item = { 0 }, program = { 0 }, err = { 0 };
	struct expr_subst subst = { 0 };
	struct msg_op op = { .kind = kind, .return_on_fail = 1, .key = bytes_str(key) };

	if (kind == MSG_OP_PUT)
		op.item = item_in(&item, key, v);
	if (condition != NULL) {
		if (strstr(condition, "#state") != NULL)
			expr_subst_name(&subst, BYTES_LIT("#state"), BYTES_LIT(LEDGER_STATE));
		assert(expr_subst_seal(&subst, &err) && expr_compile_condition(bytes_str(condition), &subst, &program, &err));
		op.condition = buf_view(&program);
	}
	MSG_LIST_PUT(ops, op, &op, MSG_VERSION);
	buf_fini(&item);
	buf_fini(&program);
	buf_fini(&err);
	expr_subst_fini(&subst);
}

/* Sends what b holds, and waits for the answer. */
static inline void ask(struct bench *b, unsigned type, struct buf *body)
{
	b->rid++;
	node_request(b->n, 1, b->rid, type, buf_view(body), b->now);
	run(b, 20000);
	assert(b->answered == b->rid);
	buf_fini(body);
}

static inline unsigned write_ops(struct bench *b, struct buf *ops)
{
	struct msg_written a;
	struct buf out = { 0 };

	msg_put_write(&out, &(struct msg_write){ 1, 1, 1, buf_view(ops), 0, 0 }, MSG_VERSION);
	ask(b, MSG_write, &out);
	buf_fini(ops);
	assert(msg_get_written(buf_view(&b->body), &a, MSG_VERSION));
	return a.result;
}

static inline unsigned write_one(struct bench *b, uint8_t kind, const char *key, const char *v, const char *condition)
{
	struct buf ops = { 0 };

	add_op(&ops, kind, key, v, condition);
	return write_ops(b, &ops);
}

static struct msg_tx_result result[100];         /* of the last prepare */
static size_t results;

static inline unsigned prepared(struct bench *b)
{
	struct msg_tx_prepared a;
	struct bytes rest, part;

	assert(b->type == MSG_tx_prepared && msg_get_tx_prepared(buf_view(&b->body), &a, MSG_VERSION));
	for (results = 0, rest = a.results; msg_list_next(&rest, &part); results++)
		assert(msg_get_tx_result(part, &result[results], MSG_VERSION));
	return a.result;
}

static const char *token = "ledger-row";         /* the ledger's key in the next prepare */

static inline unsigned prepare(struct bench *b, struct bytes txid, uint64_t timestamp, struct buf *ops)
{
	struct buf out = { 0 };

	msg_put_tx_prepare(&out, &(struct msg_tx_prepare){ .group = 1, .table = 1, .schema = 1, .txid = txid, .timestamp = timestamp,
		.ledger_group = 1, .ledger_key = bytes_str(token), .ops = buf_view(ops) }, MSG_VERSION);
	ask(b, MSG_tx_prepare, &out);
	buf_fini(ops);
	return prepared(b);
}

static inline unsigned prepare_one(struct bench *b, struct bytes txid, uint64_t timestamp, uint8_t kind, const char *key, const char *v)
{
	struct buf ops = { 0 };

	add_op(&ops, kind, key, v, NULL);
	return prepare(b, txid, timestamp, &ops);
}

static uint64_t commit_time;                     /* of the next finish, and of the next row of the ledger */

static inline unsigned finish(struct bench *b, struct bytes txid, bool commit, const char *const *keys)
{
	struct buf out = { 0 }, list = { 0 };
	struct msg_tx_finished a;

	for (; *keys != NULL; keys++)
		buf_lenbytes(&list, bytes_str(*keys));
	msg_put_tx_finish(&out, &(struct msg_tx_finish){ 1, 1, txid, commit, buf_view(&list), commit_time }, MSG_VERSION);
	ask(b, MSG_tx_finish, &out);
	buf_fini(&list);
	assert(b->type == MSG_tx_finished && msg_get_tx_finished(buf_view(&b->body), &a, MSG_VERSION));
	return a.result;
}

#define FINISH(b, txid, commit, ...) finish(b, txid, commit, (const char *const[]){ __VA_ARGS__, NULL })

/* The attribute v of key, "-" if there is no item. */
static inline const char *get(struct bench *b, const char *key)
{
	static char text[64];
	struct buf out = { 0 };
	struct msg_got a;
	struct value v;

	msg_put_get(&out, &(struct msg_get){ 1, 1, 1, 1, bytes_str(key), BYTES_NONE, 0 }, MSG_VERSION);
	ask(b, MSG_get, &out);
	assert(msg_get_got(buf_view(&b->body), &a, MSG_VERSION) && a.result == RESULT_OK);
	if (!a.found)
		return "-";
	if (!item_get(a.item, BYTES_LIT("v"), &v))
		return "";
	snprintf(text, sizeof text, "%.*s", (int)v.body.n, (const char *)v.body.p);
	return text;
}

static inline uint32_t scanned(struct bench *b)
{
	struct buf out = { 0 };
	struct msg_page a;

	msg_put_scan(&out, &(struct msg_scan){ .group = 1, .table = 1, .schema = 1, .consistent = 1 }, MSG_VERSION);
	ask(b, MSG_scan, &out);
	assert(msg_get_page(buf_view(&b->body), &a, MSG_VERSION) && a.result == RESULT_OK);
	return a.count;
}

static inline struct msg_tx_item look(struct bench *b, const char *key)
{
	struct buf out = { 0 }, gets = { 0 };
	struct msg_tx_item item = { 0 };
	struct msg_tx_got a;
	struct bytes rest, part;

	MSG_LIST_PUT(&gets, tx_key, (&(struct msg_tx_key){ bytes_str(key), BYTES_NONE }), MSG_VERSION);
	msg_put_tx_get(&out, &(struct msg_tx_get){ 1, 1, 1, buf_view(&gets), 0 }, MSG_VERSION);
	ask(b, MSG_tx_get, &out);
	buf_fini(&gets);
	assert(b->type == MSG_tx_got && msg_get_tx_got(buf_view(&b->body), &a, MSG_VERSION) && a.result == RESULT_OK);
	rest = a.results;
	assert(msg_list_next(&rest, &part) && rest.n == 0 && msg_get_tx_item(part, &item, MSG_VERSION));
	return item;
}

static inline uint64_t later(struct bench *b)
{
	return WALL + b->now + 1000;
}

static inline uint64_t chosen(const struct bench *b)
{
	return replica_find(b->n, 1)->chosen;
}

static inline void put_ledger(struct bench *b, struct bytes txid, const char *state)
{
	struct item_build i;
	struct buf ops = { 0 };

	item_build_init(&i);
	item_build_item(&i);
	item_build_name(&i, BYTES_LIT(LEDGER_PK));
	item_build_s(&i, BYTES_LIT("token"));
	item_build_name(&i, BYTES_LIT(LEDGER_ID));
	item_build_b(&i, txid);
	item_build_name(&i, BYTES_LIT(LEDGER_STATE));
	item_build_s(&i, bytes_str(state));
	if (commit_time > 0)
		item_build_name(&i, BYTES_LIT(LEDGER_COMMIT)), item_build_u64(&i, commit_time);
	item_build_close(&i);
	MSG_LIST_PUT(&ops, op, (&(struct msg_op){ .kind = MSG_OP_PUT, .key = LEDGER, .item = item_build_view(&i) }), MSG_VERSION);
	CHECK_INT(write_ops(b, &ops), RESULT_OK);
	item_build_fini(&i);
}

#endif
