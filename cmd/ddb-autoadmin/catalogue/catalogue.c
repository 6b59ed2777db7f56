#include "catalogue/catalogue.h"

#include <stdlib.h>
#include <sys/queue.h>

#include "base/log.h"
#include "base/log_queue.h"
#include "data/attr.h"
#include "data/catalogue.h"
#include "data/catalogue_rows.h"
#include "expr/expr.h"
#include "nodes/nodes.h"

#define CALL_MS 5000
#define ATTEMPT_MS 2000
#define PAUSE_MS_MAX 20

static const struct key_schema schema = {
	.part = { { { (const uint8_t *)"pk", 2 }, ITEM_S }, { { (const uint8_t *)"sk", 2 }, ITEM_S } },
	.n = 2,
	.hash_n = 1,
};

/* One request to the catalogue's leader, sent again as long as it certainly was not carried out. */
struct catalogue_call {
	LIST_ENTRY(catalogue_call) all;
	struct autoadmin *a;
	unsigned type;
	struct buf body;
	bool write;
	uint64_t deadline_ms;
	uint32_t tried;
	size_t misses;     /* nodes without a replica that were asked since the last pause */
	uint64_t retry_at; /* 0: an attempt is under way */
	void (*done)(struct catalogue_call *c, enum result r, struct bytes body);
	/* the caller's */
	void (*on_write)(void *arg, enum result r);
	void (*on_row)(void *arg, enum result r, struct bytes row);
	void (*each)(void *arg, struct bytes row);
	void *arg;
};

static void finish_call(struct catalogue_call *c, enum result r, struct bytes body)
{
	LIST_REMOVE(c, all);
	c->done(c, r, body);
	buf_fini(&c->body);
	free(c);
}

/* The pause grows with the age of the call, because at a cluster's start the nodes are late by milliseconds. */
static void retry_later(struct catalogue_call *c, enum result r, struct bytes body)
{
	uint64_t age_ms = c->a->now + CALL_MS - c->deadline_ms;
	uint64_t pause_ms = age_ms / 8 < PAUSE_MS_MAX ? age_ms / 8 + 1 : PAUSE_MS_MAX;

	c->misses = 0;
	if (c->a->stopping || c->a->now + pause_ms >= c->deadline_ms)
		finish_call(c, r, body);
	else
		c->retry_at = c->a->now + pause_ms;
}

static void note_leader_hint(struct autoadmin *a, struct bytes partition)
{
	struct msg_partition p;

	a->catalogue->leader = 0;
	if (partition.n > 0 && msg_get_partition(partition, &p, MSG_VERSION))
		a->catalogue->leader = p.leader;
}

static void on_attempt_ended(void *arg, enum core_outcome outcome, unsigned type, struct bytes body)
{
	struct catalogue_call *c = arg;
	struct cur cur = cur_of(body);
	struct bytes partition;
	enum result r;

	(void)type;
	if (outcome == CORE_LOST && c->write) {
		c->a->catalogue->leader = 0;
		finish_call(c, RESULT_UNKNOWN, BYTES_NONE);
		return;
	}
	if (outcome != CORE_ANSWERED) {
		c->a->catalogue->leader = 0;
		retry_later(c, RESULT_UNAVAILABLE, BYTES_NONE);
		return;
	}
	r = cur_u16(&cur);
	cur_lenbytes(&cur);
	partition = cur_lenbytes(&cur);
	if (cur.bad)
		r = RESULT_INTERNAL;
	/* Most nodes of a large cluster have no replica, and a pause after each would outlast the lease. */
	if (r == RESULT_NO_GROUP && ++c->misses < c->a->nodes->n && !c->a->stopping && c->a->now < c->deadline_ms) {
		c->a->catalogue->leader = 0;
		c->retry_at = c->a->now;
		return;
	}
	if (r != RESULT_OK && result_info(r)->retry == RESULT_ROUTER) {
		note_leader_hint(c->a, partition);
		if (c->a->catalogue->leader == c->tried)
			c->a->catalogue->leader = 0;
		retry_later(c, RESULT_UNAVAILABLE, BYTES_NONE);
		return;
	}
	if (r == RESULT_OK)
		c->a->catalogue->leader = c->tried;
	finish_call(c, r, body);
}

/*
 * The nodes' answers name the leader, because the catalogue may not have been read yet.  A write that was sent to a
 * hanging node ends as unknown, so such a node is the last choice.
 */
static struct autoadmin_node *choose_node(struct catalogue_call *c)
{
	struct autoadmin *a = c->a;
	struct autoadmin_node *hangs = NULL;

	for (size_t i = 0; a->catalogue->leader != 0 && i < a->nodes->n; i++)
		if (peer_is_up(a->nodes->v[i]->peer) && peer_incarnation(a->nodes->v[i]->peer) == a->catalogue->leader)
			return a->nodes->v[i];
	for (size_t i = 0; i < a->nodes->n; i++) {
		struct autoadmin_node *n = a->nodes->v[a->catalogue->turn++ % a->nodes->n];

		if (peer_is_up(n->peer) && !n->silent)
			return n;
		hangs = peer_is_up(n->peer) ? n : hangs;
	}
	return hangs;
}

static void attempt_call(struct catalogue_call *c)
{
	struct autoadmin_node *n = choose_node(c);
	uint64_t left_ms = c->deadline_ms > c->a->now ? c->deadline_ms - c->a->now : 0;

	c->retry_at = 0;
	if (n != NULL && peer_call(n->peer, c->type, buf_view(&c->body), left_ms < ATTEMPT_MS ? left_ms : ATTEMPT_MS,
	                           on_attempt_ended, c))
		c->tried = peer_incarnation(n->peer);
	else
		retry_later(c, RESULT_UNAVAILABLE, BYTES_NONE);
}

void catalogue_tick(struct autoadmin *a)
{
	struct catalogue_call *c, *next;

	for (c = LIST_FIRST(&a->catalogue->calls); c != NULL; c = next) {
		next = LIST_NEXT(c, all);
		if (c->retry_at != 0 && a->now >= c->retry_at)
			attempt_call(c);
	}
}

uint64_t catalogue_tick_at(const struct autoadmin *a)
{
	uint64_t at = UINT64_MAX;

	for (const struct catalogue_call *c = LIST_FIRST(&a->catalogue->calls); c != NULL; c = LIST_NEXT(c, all))
		if (c->retry_at != 0 && c->retry_at < at)
			at = c->retry_at;
	return at;
}

static struct catalogue_call *call_new(struct autoadmin *a, unsigned type,
                                       void (*done)(struct catalogue_call *c, enum result r, struct bytes body))
{
	struct catalogue_call *c = mem_new(sizeof *c);

	c->a = a;
	LIST_INSERT_HEAD(&a->catalogue->calls, c, all);
	c->type = type;
	c->done = done;
	c->deadline_ms = a->now + CALL_MS;
	return c;
}

void catalogue_init(struct autoadmin *a)
{
	LIST_INIT(&a->catalogue->calls);
	a->catalogue->hasher = key_hasher_new();
}

void catalogue_fini(struct autoadmin *a)
{
	key_hasher_free(a->catalogue->hasher);
}

void catalogue_stop(struct autoadmin *a)
{
	struct catalogue_call *c, *next;

	for (c = LIST_FIRST(&a->catalogue->calls); c != NULL; c = next) {
		next = LIST_NEXT(c, all);
		if (c->retry_at != 0)
			finish_call(c, RESULT_UNAVAILABLE, BYTES_NONE);
	}
}

/* --- writing ------------------------------------------------------------------------------------------------------ */

static void key_of(struct autoadmin *a, const char *pk, struct bytes sk, struct buf *key)
{
	item_build_reset(&a->build);
	item_build_s(&a->build, bytes_str(pk));
	key_begin(key, a->catalogue->hasher, item_value(item_build_view(&a->build)));
	item_build_reset(&a->build);
	item_build_s(&a->build, sk);
	key_add(key, item_value(item_build_view(&a->build)));
}

static void compile_expression(struct autoadmin *a, bool update, const char *text, const struct catalogue_value *values,
                               size_t n, struct buf *prog)
{
	struct expr_subst s = { 0 };
	struct buf err = { 0 }, raw[8] = { { 0 } };
	bool ok;

	for (size_t i = 0; i < n; i++) {
		item_build_reset(&a->build);
		item_build_u64(&a->build, values[i].v);
		buf_bytes(&raw[i], item_build_view(&a->build));
		expr_subst_value(&s, bytes_str(values[i].name), buf_view(&raw[i]));
	}
	ok = expr_subst_seal(&s, &err) && (update ? expr_compile_update(bytes_str(text), &s, NULL, prog, &err)
	                                          : expr_compile_condition(bytes_str(text), &s, prog, &err));
	if (!ok) {
		log_err("the expression \"%s\" does not compile: %.*s", text, BYTES_ARG(err));
		log_queue_flush();
		abort(); /* the text is a literal of this program */
	}
	for (size_t i = 0; i < n; i++)
		buf_fini(&raw[i]);
	expr_subst_fini(&s);
	buf_fini(&err);
}

static void add_op(struct catalogue_write *w, const struct msg_op *op)
{
	MSG_LIST_PUT(&w->ops, op, op, MSG_VERSION);
	w->n++;
}

void catalogue_fence(struct autoadmin *a, struct catalogue_write *w, const char *pk, const char *sk,
                     const char *condition, struct catalogue_value value)
{
	struct buf key = { 0 }, prog = { 0 };

	*w = (struct catalogue_write){ .n = 0 };
	key_of(a, pk, bytes_str(sk), &key);
	compile_expression(a, false, condition, &value, 1, &prog);
	add_op(w, &(struct msg_op){ .kind = MSG_OP_CHECK, .key = buf_view(&key), .condition = buf_view(&prog) });
	buf_fini(&key);
	buf_fini(&prog);
}

struct item_build *catalogue_row(struct autoadmin *a, const char *pk, struct bytes sk)
{
	catalogue_rows_begin(&a->build, pk, sk);
	return &a->build;
}

void catalogue_put(struct autoadmin *a, struct catalogue_write *w, const char *condition)
{
	struct buf key = { 0 }, prog = { 0 };
	struct bytes item;
	size_t part;

	item_build_close(&a->build);
	item = item_build_view(&a->build);
	if (key_of_item(&key, a->catalogue->hasher, &schema, item, &part) != KEY_OK)
		abort(); /* catalogue_row has given it both keys */
	if (condition != NULL)
		compile_expression(a, false, condition, NULL, 0, &prog);
	add_op(w, &(struct msg_op){
			  .kind = MSG_OP_PUT, .key = buf_view(&key), .item = item, .condition = buf_view(&prog) });
	buf_fini(&key);
	buf_fini(&prog);
}

void catalogue_delete(struct autoadmin *a, struct catalogue_write *w, const char *pk, struct bytes sk)
{
	struct buf key = { 0 };

	key_of(a, pk, sk, &key);
	add_op(w, &(struct msg_op){ .kind = MSG_OP_DELETE, .key = buf_view(&key) });
	buf_fini(&key);
}

static void put_write(struct catalogue_call *c, struct bytes ops)
{
	c->write = true;
	msg_put_write(&c->body,
	              &(struct msg_write){ .group = CATALOGUE_GROUP,
	                                   .table = CATALOGUE_TABLE,
	                                   .schema = CATALOGUE_SCHEMA,
	                                   .ops = ops },
	              MSG_VERSION);
}

static void on_committed(struct catalogue_call *c, enum result r, struct bytes body)
{
	struct msg_written m;

	/* The first operation is the fence. */
	if (r == RESULT_CONDITION_FAILED && msg_get_written(body, &m, MSG_VERSION) && m.failed == 0)
		r = RESULT_FENCED;
	c->on_write(c->arg, r);
}

void catalogue_commit(struct autoadmin *a, struct catalogue_write *w, void (*done)(void *arg, enum result r), void *arg)
{
	struct catalogue_call *c = call_new(a, MSG_write, on_committed);

	put_write(c, buf_view(&w->ops));
	buf_fini(&w->ops);
	c->on_write = done;
	c->arg = arg;
	metrics_add(&a->catalogue->writes, 1);
	attempt_call(c);
}

static void on_updated(struct catalogue_call *c, enum result r, struct bytes body)
{
	struct msg_written m = { 0 };

	if (body.n > 0 && !msg_get_written(body, &m, MSG_VERSION))
		r = RESULT_INTERNAL;
	c->on_row(c->arg, r, m.attributes);
}

void catalogue_update(struct autoadmin *a, const char *pk, const char *sk, const char *update, const char *condition,
                      const struct catalogue_value *values, size_t n,
                      void (*done)(void *arg, enum result r, struct bytes row), void *arg)
{
	struct catalogue_call *c = call_new(a, MSG_write, on_updated);
	struct buf key = { 0 }, up = { 0 }, cond = { 0 }, row = { 0 };
	struct catalogue_write w = { .n = 0 };

	key_of(a, pk, bytes_str(sk), &key);
	compile_expression(a, true, update, values, n, &up);
	compile_expression(a, false, condition, values, n, &cond);
	item_build_close(catalogue_row(a, pk, bytes_str(sk)));
	buf_bytes(&row, item_build_view(&a->build));
	add_op(&w, &(struct msg_op){ .kind = MSG_OP_UPDATE,
	                             .returns = MSG_RETURN_ALL_NEW,
	                             .return_on_fail = 1,
	                             .key = buf_view(&key),
	                             .item = buf_view(&row),
	                             .update = buf_view(&up),
	                             .condition = buf_view(&cond) });
	put_write(c, buf_view(&w.ops));
	c->on_row = done;
	c->arg = arg;
	buf_fini(&key);
	buf_fini(&up);
	buf_fini(&cond);
	buf_fini(&row);
	buf_fini(&w.ops);
	attempt_call(c);
}

/* --- reading everything ------------------------------------------------------------------------------------------- */

static void put_scan(struct catalogue_call *c, struct bytes from)
{
	buf_clear(&c->body);
	msg_put_scan(&c->body,
	             &(struct msg_scan){
			     .group = CATALOGUE_GROUP,
			     .table = CATALOGUE_TABLE,
			     .schema = CATALOGUE_SCHEMA,
			     .consistent = 1,
			     .from = from,
			     .from_exclusive = from.n > 0,
		     },
	             MSG_VERSION);
}

static void on_page(struct catalogue_call *c, enum result r, struct bytes body);

static void next_page(struct catalogue_call *old, struct bytes from)
{
	struct catalogue_call *c = call_new(old->a, MSG_scan, on_page);

	c->each = old->each;
	c->on_write = old->on_write;
	c->arg = old->arg;
	put_scan(c, from);
	attempt_call(c);
}

static void on_page(struct catalogue_call *c, enum result r, struct bytes body)
{
	struct msg_page m;
	struct cur cur;

	if (r != RESULT_OK || !msg_get_page(body, &m, MSG_VERSION)) {
		c->on_write(c->arg, r != RESULT_OK ? r : RESULT_INTERNAL);
		return;
	}
	cur = cur_of(m.items);
	while (cur.p < cur.end && !cur.bad) {
		struct bytes row = cur_lenbytes(&cur);

		if (!cur.bad)
			c->each(c->arg, row);
	}
	if (m.more || m.paused.n > 0)
		next_page(c, m.more ? m.last_key : m.paused);
	else
		c->on_write(c->arg, RESULT_OK);
}

void catalogue_scan(struct autoadmin *a, void (*each)(void *arg, struct bytes row),
                    void (*done)(void *arg, enum result r), void *arg)
{
	struct catalogue_call *c = call_new(a, MSG_scan, on_page);

	c->each = each;
	c->on_write = done;
	c->arg = arg;
	put_scan(c, BYTES_NONE);
	attempt_call(c);
}

bool catalogue_u64(struct bytes row, const char *name, uint64_t *out)
{
	struct value v;
	struct num n;

	return item_get(row, bytes_str(name), &v) && item_value_num(v, &n) && num_to_u64(&n, out);
}

bool catalogue_bytes(struct bytes row, const char *name, uint8_t tag, struct bytes *out)
{
	struct value v;

	if (!item_get(row, bytes_str(name), &v) || v.tag != tag)
		return false;
	*out = v.body;
	return true;
}

bool catalogue_sort_number(struct bytes row, uint64_t *out)
{
	struct bytes sk;
	struct num n;

	return catalogue_bytes(row, "sk", ITEM_S, &sk) && num_parse(&n, sk) == NUM_OK && num_to_u64(&n, out);
}
