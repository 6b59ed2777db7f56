/*
 * A region for tests of global tables: an autoadmin whose catalogue is an array, and whose groups come up at once.
 * Its table is "notes".  Definitions are written as JSON with single quotes.
 */
#ifndef T_FAKE_REGION_H
#define T_FAKE_REGION_H

#include "cmd/ddb-autoadmin/catalogue/attrs.h"
#include "cmd/ddb-autoadmin/catalogue/state.h"
#include "cmd/ddb-autoadmin/control/level.h"
#include "cmd/ddb-autoadmin/events/events.h"
#include "cmd/ddb-autoadmin/tables/tables_index.h"
#include "cmd/ddb-autoadmin/tables/tables_update.h"
#include "ddb-autoadmin/fake_host.h"
#include "json/pjson.h"

#define NOTES BYTES_LIT("notes")
#define KEY(name) "'KeySchema':[{'AttributeName':'" name "','KeyType':'HASH'}]"
#define TYPE(name, type) "{'AttributeName':'" name "','AttributeType':'" type "'}"
#define UNITS(read, write) "'ProvisionedThroughput':{'ReadCapacityUnits':" #read ",'WriteCapacityUnits':" #write "}"
#define TABLE_WITH(more) "{'TableName':'notes'," KEY("id") ",'AttributeDefinitions':[" TYPE("id", "S") "]," more "}"
#define ON_DEMAND TABLE_WITH("'BillingMode':'PAY_PER_REQUEST'")
#define PROVISIONED TABLE_WITH("'BillingMode':'PROVISIONED'," UNITS(5, 7))

struct row {
	struct bytes key, item; /* owned */
};

struct region {
	struct fake_host h;
	struct row *rows;
	size_t nrows;
	size_t writes;   /* that were not for events or for autoadmin's lease */
	struct buf text; /* for the functions that return a string */
	uint64_t meant; /* the id of the table that region_ask names */
};

/* Owned. */
static inline struct bytes item_of(const char *text)
{
	char *json = mem_str(text), message[PJSON_MESSAGE_MAX] = "";
	struct item_build b;
	struct json_read r;
	struct bytes out;

	for (char *p = json; (p = strchr(p, '\'')) != NULL;)
		*p = '"';
	item_build_init(&b);
	json_read_init(&r, bytes_str(json), JSON_DEPTH_MAX);
	json_read_next(&r);
	pjson_item(&r, &b, message);
	CHECK_STR(message, "");
	out = bytes_copy(item_build_view(&b));
	json_read_fini(&r);
	item_build_fini(&b);
	free(json);
	return out;
}

/* --- the catalogue and the nodes ---------------------------------------------------------------------------------- */

static inline void region_apply(struct region *r, const struct msg_op *op)
{
	for (size_t i = 0; i < r->nrows; i++)
		if (bytes_eq(r->rows[i].key, op->key)) {
			free((void *)r->rows[i].key.p);
			free((void *)r->rows[i].item.p);
			r->rows[i] = r->rows[--r->nrows];
		}
	if (op->kind == MSG_OP_PUT)
		MEM_PUSH(r->rows, r->nrows, (struct row){ bytes_copy(op->key), bytes_copy(op->item) });
	r->writes += bytes_is(attr_body(op->item, "pk", ITEM_S), "meta");
}

static inline void region_answer(struct region *r, const struct fake_call *c)
{
	struct bytes part, lease = item_of("{'epoch':7}");
	struct buf page = { 0 };
	struct msg_write write;
	struct msg_op op;

	if (c->type == MSG_write && msg_get_write(c->body, &write, MSG_VERSION)) {
		while (msg_list_next(&write.ops, &part) && msg_get_op(part, &op, MSG_VERSION))
			if (op.kind == MSG_OP_PUT || op.kind == MSG_OP_DELETE)
				region_apply(r, &op);
		FAKE_ANSWER(&r->h, c, written, .result = RESULT_OK, .attributes = lease);
	} else if (c->type == MSG_scan) {
		for (size_t i = 0; i < r->nrows; i++)
			buf_lenbytes(&page, r->rows[i].item);
		FAKE_ANSWER(&r->h, c, page, .result = RESULT_OK, .items = buf_view(&page));
	} else if (c->type == MSG_node_status) {
		FAKE_ANSWER(&r->h, c, node_state, .result = RESULT_OK, .incarnation = c->peer);
	} else {
		FAKE_ANSWER(&r->h, c, done, .result = RESULT_OK);
	}
	buf_fini(&page);
	free((void *)lease.p);
}

static inline void region_bring_up(struct autoadmin *a)
{
	for (struct autoadmin_table *t = a->state->tables; t != NULL; t = t->hh.next) {
		state_set_serving(a, t, true);
		t->checked = true;
	}
}

static inline void region_run(struct region *r, uint64_t ms)
{
	struct fake_host *h = &r->h;

	for (uint64_t until = h->now + ms; h->now < until || h->ncalls > 0; core_flush(h->a, h->now)) {
		if (h->ncalls > 0)
			region_answer(r, h->calls);
		else
			core_tick(h->a, h->now = core_tick_at(h->a));
		region_bring_up(h->a);
	}
}

/* Another autoadmin takes over, or the first one begins. */
static inline void region_begin(struct region *r, const char *name)
{
	fake_start(&r->h, "ABC")->options.await_ms = 0;
	snprintf(r->h.region, sizeof r->h.region, "%s", name);
	region_run(r, 100);
}

static inline void region_start(struct region *r, const char *name)
{
	*r = (struct region){ .nrows = 0 };
	region_begin(r, name);
}

static inline void region_restart(struct region *r)
{
	char name[sizeof r->h.region];

	memcpy(name, r->h.region, sizeof name);
	fake_stop(&r->h);
	region_begin(r, name);
}

static inline void region_stop(struct region *r)
{
	fake_stop(&r->h);
	for (size_t i = 0; i < r->nrows; i++) {
		free((void *)r->rows[i].key.p);
		free((void *)r->rows[i].item.p);
	}
	free(r->rows);
	buf_fini(&r->text);
}

/* --- requests ----------------------------------------------------------------------------------------------------- */

static inline enum result region_ask(struct region *r, const char *verb, struct bytes body)
{
	struct buf b = { 0 };

	msg_put_admin(&b, &(struct msg_admin){ .verb = bytes_str(verb), .name = NOTES, .body = body, .table = r->meant }, MSG_VERSION);
	r->h.result = RESULT_COUNT;
	core_request(r->h.a, &(struct core_client){ .conn = 1 }, 1, MSG_admin, buf_view(&b), r->h.now);
	core_flush(r->h.a, r->h.now);
	region_run(r, 0);
	buf_fini(&b);
	return r->h.result;
}

static inline enum result region_ask_json(struct region *r, const char *verb, const char *json)
{
	struct bytes body = item_of(json);
	enum result result = region_ask(r, verb, body);

	free((void *)body.p);
	return result;
}

static inline enum result region_send(struct region *r, struct msg_global_edit edit)
{
	struct buf b = { 0 };
	enum result result;

	msg_put_global_edit(&b, &edit, MSG_VERSION);
	result = region_ask(r, "global", buf_view(&b));
	buf_fini(&b);
	return result;
}

static inline enum result region_edit(struct region *r, enum msg_global_action action, const char *of, const char *json)
{
	struct bytes body = item_of(json);
	enum result result = region_send(r, (struct msg_global_edit){ (uint8_t)action, bytes_str(of), 0, body });

	free((void *)body.p);
	return result;
}

static inline struct autoadmin_table *region_table(const struct region *r)
{
	return state_table(r->h.a, NOTES);
}

/* One half of an exchange: `to` merges the definition of `from`. */
static inline enum result region_tell(const struct region *from, struct region *to)
{
	return region_send(to, (struct msg_global_edit){ .action = MSG_GLOBAL_MERGE,
	                                                 .body = region_table(from)->t.definition });
}

/* The replica follows the shared settings, and its indexes are backfilled or dropped. */
static inline void region_settle(struct region *r)
{
	struct autoadmin_table *t = region_table(r);
	struct item_build step;

	item_build_init(&step);
	for (uint64_t version = 0; version != t->t.version;) {
		const struct index *x = t->indexes.v;

		version = t->t.version;
		while (state_indexes_changing(t) && x->status == INDEX_ACTIVE)
			x++;
		if (state_indexes_changing(t)) {
			item_build_reset(&step);
			tables_index_step(t, x, &step);
			tables_update(r->h.a, NOTES, item_build_view(&step));
		}
		region_run(r, 2 * CORE_TICK_MS);
	}
	item_build_fini(&step);
}

/* Add an ACTIVE replica in `new`. */
static inline void region_join(struct region *source, struct region *new, const char *overrides)
{
	CHECK_INT(region_edit(source, MSG_GLOBAL_ADD, new->h.region, overrides), RESULT_OK);
	CHECK_INT(region_tell(source, new), RESULT_OK);
	CHECK_INT(region_edit(new, MSG_GLOBAL_READY, "", "{}"), RESULT_OK);
	CHECK_INT(region_tell(new, source), RESULT_OK);
}

/* The regions "a", "b" and so on, with a replica each. */
static inline void regions_start(struct region *v, size_t n, const char *definition)
{
	for (size_t i = 0; i < n; i++)
		region_start(&v[i], (char[]){ (char)('a' + i), '\0' });
	CHECK_INT(region_ask_json(&v[0], "create", definition), RESULT_OK);
	for (size_t i = 1; i < n; i++)
		region_join(&v[0], &v[i], "{}");
	for (size_t i = 1; i < n; i++)
		region_tell(&v[0], &v[i]);
}

static inline void regions_stop(struct region *v, size_t n)
{
	for (size_t i = 0; i < n; i++)
		region_stop(&v[i]);
}

/* --- what it shows; valid until the next call for this region ------------------------------------------------------ */

static inline const char *region_text(struct region *r)
{
	buf_u8(&r->text, '\0');
	for (char *p = (char *)r->text.p; (p = strchr(p, '"')) != NULL;)
		*p = '\'';
	return (const char *)r->text.p;
}

/* An attribute of the description; empty if there is none. */
static inline const char *region_shows(struct region *r, const char *name)
{
	struct json_write w = { .b = &r->text };
	struct value v;

	buf_clear(&r->text);
	if (region_ask(r, "describe", BYTES_NONE) == RESULT_OK && item_get(buf_view(&r->h.body), bytes_str(name), &v))
		pjson_write_value(&w, v);
	return region_text(r);
}

/* "a:ACTIVE b:GONE" */
static inline const char *region_members(struct region *r)
{
	struct global g;

	buf_clear(&r->text);
	global_init(&g, region_table(r) != NULL ? region_table(r)->t.definition : BYTES_NONE);
	for (size_t i = 0; i < g.n; i++)
		buf_fmt(&r->text, "%s%.*s:%s", i > 0 ? " " : "", BYTES_ARG(g.member[i].region),
		        global_state_name(g.member[i].state));
	return region_text(r);
}

static inline bool region_reports(struct region *r, const char *part)
{
	region_ask(r, "status", BYTES_NONE);
	buf_clear(&r->text);
	buf_bytes(&r->text, buf_view(&r->h.body));
	return strstr(region_text(r), part) != NULL;
}

static inline bool region_recorded(struct region *r, const char *part)
{
	region_run(r, 600);
	buf_clear(&r->text);
	events_print(r->h.a, 0, 0, &r->text);
	return strstr(region_text(r), part) != NULL;
}

static inline bool region_said(const struct region *r, const char *part)
{
	return strstr(r->h.why, part) != NULL;
}

#endif
