/*
 * A write is refused as a whole if one of its items is locked, or if its partition has split; or its outcome is
 * unknown.  It is not sent again.  Another pass over the table follows instead, and finds what is left.
 */
#include "op/testing/op_reset_items.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/mem.h"
#include "proto/entry.h"
#include "route/call.h"
#include "route/pause.h"

#define AGAIN_MS 10 /* between two passes */

struct emptying {
	struct router *r;
	struct http_req *http;
	struct route_table *t; /* held */
	struct buf projection; /* of the key attributes */
	uint32_t page_items;
	/* the position of this pass */
	struct buf from;
	bool from_seen;  /* it continues behind that key */
	struct buf edge; /* the end of the partition that was asked last */
	bool scanning, at_end;
	unsigned writes;     /* in progress */
	enum result left;    /* why this pass has left items; RESULT_OK: it has not */
	uint64_t give_up_ms; /* no pass begins later; 0: this is the first */
	enum result failed;
	struct buf why;
	uint64_t deleted;
	void (*done)(void *arg, enum result result, struct bytes text, uint64_t deleted);
	void *arg;
};

struct deletion { /* one write */
	struct emptying *e;
	struct buf ops, first, last; /* first, last: keys */
	uint32_t n;
};

static void go_on_emptying(struct emptying *e);

static void fail(struct emptying *e, enum result result, struct bytes text)
{
	if (e->failed != RESULT_OK)
		return;
	e->failed = result;
	buf_bytes(&e->why, text);
}

static void finish(struct emptying *e)
{
	e->done(e->arg, e->failed, buf_view(&e->why), e->deleted);
	route_release(e->t);
	buf_fini(&e->projection);
	buf_fini(&e->from);
	buf_fini(&e->edge);
	buf_fini(&e->why);
	free(e);
}

static void call_partition(struct emptying *e, struct call_request call)
{
	call.deadline_ms = clock_ms() + ROUTER_DEADLINE_MS;
	call_start(e->r, e->t, &call);
}

/* --- writes ------------------------------------------------------------------------------------------------------- */

static void encode_write(void *arg, const struct route_table *t, const struct route_part *p, struct buf *out)
{
	const struct deletion *d = arg;

	msg_put_write(out,
	              &(struct msg_write){ .group = p->group,
	                                   .table = t->table.id,
	                                   .schema = t->table.schema,
	                                   .ops = buf_view(&d->ops) },
	              MSG_VERSION);
}

static bool is_in_partition(void *arg, const struct route_part *p)
{
	const struct deletion *d = arg;

	return p->high.n == 0 || bytes_cmp(buf_view(&d->last), p->high) < 0;
}

static void free_deletion(struct deletion *d)
{
	buf_fini(&d->ops);
	buf_fini(&d->first);
	buf_fini(&d->last);
	free(d);
}

static void on_written(void *arg, enum result result, struct route_table *t, struct bytes body)
{
	struct deletion *d = arg;
	struct emptying *e = d->e;
	struct msg_written m;

	(void)t;
	if (result == RESULT_OK) {
		e->deleted += d->n;
	} else if (result == RESULT_INVALID && d->n > 1) { /* with the rows of its indexes, too large for an entry */
		e->page_items = d->n / 2;
		e->left = RESULT_UNAVAILABLE;
	} else if (result == RESULT_CONFLICT || result == RESULT_NO_GROUP || result == RESULT_UNKNOWN ||
	           result == RESULT_OVERLOADED) {
		e->left = result == RESULT_CONFLICT ? result : RESULT_UNAVAILABLE;
	} else {
		fail(e, result, msg_get_written(body, &m, MSG_VERSION) ? m.text : BYTES_NONE);
	}
	free_deletion(d);
	e->writes--;
	go_on_emptying(e);
}

static bool add_item(struct deletion *d, struct bytes item)
{
	size_t part;

	buf_clear(&d->last);
	if (!item_check(item) || key_of_item(&d->last, d->e->r->hasher, &d->e->t->table.key, item, &part) != KEY_OK)
		return false;
	if (d->n++ == 0)
		buf_bytes(&d->first, buf_view(&d->last));
	MSG_LIST_PUT(&d->ops, op, (&(struct msg_op){ .kind = MSG_OP_DELETE, .key = buf_view(&d->last) }), MSG_VERSION);
	return true;
}

static void delete_items(struct emptying *e, struct bytes items)
{
	struct deletion *d = mem_new(sizeof *d);
	struct bytes item;
	bool ok = true;

	d->e = e;
	while (ok && msg_list_next(&items, &item))
		ok = add_item(d, item);
	if (!ok || items.n > 0) {
		fail(e, RESULT_INTERNAL, BYTES_LIT("a node has sent an item without a valid key"));
		free_deletion(d);
		return;
	}
	e->writes++;
	call_partition(e, (struct call_request){ .kind = CALL_WRITE,
	                                         .type = MSG_write,
	                                         .key = buf_view(&d->first),
	                                         .encode = encode_write,
	                                         .whole = is_in_partition,
	                                         .done = on_written,
	                                         .arg = d });
}

/* --- the scan ----------------------------------------------------------------------------------------------------- */

static void encode_scan(void *arg, const struct route_table *t, const struct route_part *p, struct buf *out)
{
	struct emptying *e = arg;

	buf_set(&e->edge, p->high);
	msg_put_scan(out,
	             &(struct msg_scan){ .group = p->group,
	                                 .table = t->table.id,
	                                 .schema = t->table.schema,
	                                 .consistent = true,
	                                 .from = buf_view(&e->from),
	                                 .to = p->high,
	                                 .from_exclusive = e->from_seen,
	                                 .limit = e->page_items,
	                                 .bytes_max = API_PAGE_BYTES_MAX,
	                                 .projection = buf_view(&e->projection) },
	             MSG_VERSION);
}

static void follow_page(struct emptying *e, const struct msg_page *m)
{
	e->from_seen = m->more || m->paused.n > 0;
	e->at_end = !e->from_seen && e->edge.n == 0;
	buf_set(&e->from, m->more ? m->last_key : m->paused.n > 0 ? m->paused : buf_view(&e->edge));
	if (m->items.n > 0)
		delete_items(e, m->items);
}

static void on_page(void *arg, enum result result, struct route_table *t, struct bytes body)
{
	struct emptying *e = arg;
	struct msg_page m;
	bool readable = msg_get_page(body, &m, MSG_VERSION);

	route_hold(t); /* it may know more partitions */
	route_release(e->t);
	e->t = t;
	if (result == RESULT_OK && readable)
		follow_page(e, &m);
	else
		fail(e, result == RESULT_OK ? RESULT_INTERNAL : result, readable ? m.text : BYTES_NONE);
	e->scanning = false;
	go_on_emptying(e);
}

static void begin_pass(void *emptying)
{
	struct emptying *e = emptying;

	buf_clear(&e->from);
	e->from_seen = e->at_end = false;
	e->left = RESULT_OK;
	go_on_emptying(e);
}

/* --- global indexes ----------------------------------------------------------------------------------------------- */

static void await_indexes(struct emptying *e);

static void encode_wait(void *arg, const struct route_table *t, const struct route_part *p, struct buf *out)
{
	struct emptying *e = arg;

	(void)t;
	buf_set(&e->edge, p->high);
	msg_put_index_wait(out, &(struct msg_index_wait){ .group = p->group }, MSG_VERSION);
}

static void on_indexed(void *arg, enum result result, struct route_table *t, struct bytes body)
{
	struct emptying *e = arg;

	(void)t;
	(void)body;
	if (result != RESULT_OK)
		fail(e, result,
		     BYTES_LIT("its items are deleted, but its global indexes lag behind; see `ddb status`"));
	if (result != RESULT_OK || e->edge.n == 0)
		finish(e);
	else
		await_indexes(e);
}

/* Each write has waited for the indexes, but it succeeds even if they did not answer (call_index_wait). */
static void await_indexes(struct emptying *e)
{
	call_partition(e, (struct call_request){ .kind = CALL_READ_LEADER,
	                                         .type = MSG_index_wait,
	                                         .key = buf_view(&e->edge),
	                                         .encode = encode_wait,
	                                         .done = on_indexed,
	                                         .arg = e });
}

/* --- what comes next ---------------------------------------------------------------------------------------------- */

static void end_pass(struct emptying *e)
{
	if (e->give_up_ms == 0)
		e->give_up_ms = clock_ms() + ROUTER_DEADLINE_MS;
	if (e->left != RESULT_OK && clock_ms() >= e->give_up_ms)
		fail(e, e->left, BYTES_NONE);
	if (e->failed == RESULT_OK && e->left != RESULT_OK)
		pause_for(e->r->loop, AGAIN_MS, begin_pass, e);
	else if (e->failed == RESULT_OK && e->t->indexes.n > e->t->indexes.locals)
		await_indexes(e); /* the edge of the last partition is empty, which is also the first key */
	else
		finish(e);
}

static void go_on_emptying(struct emptying *e)
{
	if (!e->at_end && http_gone(e->http))
		fail(e, RESULT_UNAVAILABLE, BYTES_LIT(OP_RESET_ITEMS_CLIENT_GONE));
	if (e->scanning || e->writes == OP_RESET_ITEMS_WRITES_MAX)
		return;
	if (e->failed == RESULT_OK && !e->at_end) {
		e->scanning = true;
		call_partition(e, (struct call_request){ .kind = CALL_READ_LEADER,
		                                         .type = MSG_scan,
		                                         .key = buf_view(&e->from),
		                                         .encode = encode_scan,
		                                         .done = on_page,
		                                         .arg = e });
	} else if (e->writes == 0) {
		end_pass(e);
	}
}

void op_reset_items(const struct api_req *q, struct route_table *t,
                    void (*done)(void *arg, enum result result, struct bytes text, uint64_t deleted), void *arg)
{
	struct emptying *e = mem_new(sizeof *e);
	const struct key_schema *key = &t->table.key;
	struct bytes names[KEY_PARTS_MAX];

	*e = (struct emptying){
		.r = q->r, .http = q->http, .t = route_hold(t), .page_items = ENTRY_OPS_MAX, .done = done, .arg = arg
	};
	for (size_t i = 0; i < key->n; i++)
		names[i] = key->part[i].name;
	expr_projection_of(names, key->n, &e->projection);
	pause_for(e->r->loop, 0, begin_pass, e);
}
