#include "tables/tables_create.h"

#include <assert.h>
#include <stdlib.h>

#include "catalogue/attrs.h"
#include "catalogue/catalogue.h"
#include "catalogue/changes.h"
#include "catalogue/lease.h"
#include "control/await.h"
#include "data/namespace.h"
#include "env/reply.h"
#include "events/events.h"
#include "events/failures.h"
#include "global/rules.h"
#include "plan/quotas.h"
#include "tables/tables.h"
#include "tables/tables_index.h"
#include "tables/tables_make.h"
#include "tables/tables_policy.h"

struct creating {
	uint64_t conn, rid;
	struct bytes asked; /* owned */
	char *by;
	struct tables_new new;
};

static void free_creating(struct creating *c)
{
	tables_make_fini(&c->new);
	free((void *)c->asked.p);
	free(c->by);
	free(c);
}

static bool refuse_create(struct autoadmin *a, struct creating *c, enum result r, const char *text)
{
	reply_result(a, c->conn, c->rid, r, text);
	free_creating(c);
	return false;
}

/* Routers always give such names.  An operator who restores or imports a table may not. */
static bool is_reachable(const struct autoadmin *a, struct bytes name, struct buf *why)
{
	bool isolated = a->options.cluster->isolated;

	if (state_is_hidden(name) || isolated == (namespace_of(name).n > 0))
		return true;
	buf_str(why, isolated ? "This cluster isolates access keys and regions: name the table KEY@REGION:TABLE"
	                      : "This cluster does not isolate access keys and regions: the table needs a plain name");
	return false;
}

enum result tables_create_build(struct autoadmin *a, struct catalogue_write *w, struct bytes asked,
                                struct tables_new *new, struct buf *why)
{
	const char *text = NULL;
	enum result r;
	struct table t;
	char limit[256];

	if (HASH_COUNT(a->state->tables) - a->state->deleted >= STATE_TABLES_MAX) {
		buf_fmt(why, "Subscriber limit exceeded: There is a limit of %d tables per subscriber",
		        STATE_TABLES_MAX);
		return RESULT_LIMIT;
	}
	if (!is_reachable(a, attr_string(asked, "TableName"), why))
		return RESULT_INVALID;
	r = tables_policy_check(a, asked, why);
	if (r != RESULT_OK)
		return r;
	a->changes->next.version++;
	new->next = a->changes->making;
	a->changes->making = new;
	r = tables_make(a, w, asked, new, &t, &text);
	if (r == RESULT_OK && !quotas_allow(a, &t, limit, sizeof limit)) {
		r = RESULT_LIMIT;
		text = limit;
	}
	if (r == RESULT_OK)
		r = tables_make_indexes(a, w, &t, new, &text);
	if (r != RESULT_OK)
		buf_str(why, text);
	table_fini(&t);
	return r;
}

struct autoadmin_table *tables_create_done(struct autoadmin *a, struct bytes name, struct tables_new *new,
                                           const char *by)
{
	tables_make_done(a, new);
	failures_forget(a, name);
	events_add(a,
	           &(struct event){
			   .kind = "table", .of = EVENTS_OF_TABLES, .table = name, .before = "created: ", .by = by });
	return state_table(a, name);
}

static bool build_create(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct creating *c = arg;
	struct buf why = { 0 };
	enum result r = RESULT_IN_USE;
	struct value v;

	if (!item_get(c->asked, BYTES_LIT("TableName"), &v) || v.tag != ITEM_S)
		return refuse_create(a, c, RESULT_INVALID, "TableName is missing");
	if (state_table(a, v.body) != NULL)
		buf_fmt(&why, "Table already exists: %.*s", BYTES_ARG(v.body));
	else
		r = tables_index_check(a, c->asked, &why);
	if (r == RESULT_OK)
		r = tables_create_build(a, w, c->asked, &c->new, &why);
	if (r != RESULT_OK) {
		reply_refusal(a, c->conn, c->rid, r, &why);
		free_creating(c);
	}
	buf_fini(&why);
	return r == RESULT_OK;
}

static void on_table_created(struct autoadmin *a, void *arg, enum result r)
{
	struct creating *c = arg;
	struct autoadmin_table *t = NULL;

	if (r == RESULT_OK && a->lease->loaded)
		t = tables_create_done(a, attr_string(c->asked, "TableName"), &c->new, c->by);
	if (t == NULL) {
		reply_result(a, c->conn, c->rid, r == RESULT_OK ? RESULT_UNKNOWN : r, NULL);
	} else {
		tables_describe(a, t, TABLE_CREATING, &a->build);
		await_table(a, c->conn, c->rid, item_build_view(&a->build), t);
	}
	free_creating(c);
}

/* The definition may be that of a global table, from a backup.  The new table is plain. */
static struct bytes copy_as_plain(struct item_build *b, struct bytes definition)
{
	struct bytes name;
	struct value v;

	item_build_reset(b);
	item_build_item(b);
	for (struct item_iter it = item_iter(definition); item_next_pair(&it, &name, &v);)
		if (!rules_owns(name) && !bytes_is(name, RULES_PROTECTION))
			item_build_name(b, name), item_build_raw(b, v.raw);
	item_build_close(b);
	return bytes_copy(item_build_view(b));
}

void tables_create_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	struct creating *c;
	struct value name;

	if (m->body.n > TABLE_DEFINITION_MAX) {
		reply_result(a, conn, rid, RESULT_INVALID, "malformed definition");
		return;
	}
	c = mem_new(sizeof *c);
	*c = (struct creating){ .conn = conn, .rid = rid, .asked = copy_as_plain(&a->build, m->body) };
	c->by = attr_has(c->asked, "Restore") ? events_restored_by(c->asked) : events_by(m);
	item_get(c->asked, BYTES_LIT("TableName"), &name);
	tables_policy_prepare(a, c->asked);
	tables_index_prepare(a, c->asked);
	if (!changes_queue(a, &(struct change){ .about = name.body,
	                                        .places = true,
	                                        .build = build_create,
	                                        .done = on_table_created,
	                                        .arg = c }))
		refuse_create(a, c, RESULT_OVERLOADED, NULL);
}

/* --- the last step of a table with indexes or a stream ------------------------------------------------------------ */

struct activating {
	struct bytes name; /* owned */
	struct table new;
};

static void free_activating(struct activating *o)
{
	table_fini(&o->new);
	free((void *)o->name.p);
	free(o);
}

static bool build_activate(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct activating *o = arg;
	struct autoadmin_table *t = state_table(a, o->name);
	struct item_build *b = &a->build;
	struct item_iter it;
	struct bytes name;
	struct value v;
	bool ok;

	if (t == NULL || t->t.status != TABLE_CREATING) {
		free_activating(o);
		return false;
	}
	a->changes->next.version++;
	item_build_reset(b);
	item_build_item(b);
	for (it = item_iter(t->t.definition); item_next_pair(&it, &name, &v);) {
		item_build_name(b, name);
		if (bytes_is(name, "Version"))
			item_build_u64(b, a->changes->next.version);
		else if (bytes_is(name, TABLE_STATUS))
			item_build_s(b, bytes_str(table_status_name(TABLE_ACTIVE)));
		else
			item_build_raw(b, v.raw);
	}
	ok = item_build_close(b) && item_build_ok(b) && table_init(&o->new, item_build_view(b));
	assert(ok);
	state_put_definition(a, w, t, o->new.definition);
	return true;
}

/* If the change has failed, reconcile.c tries again. */
static void on_activated(struct autoadmin *a, void *arg, enum result r)
{
	struct activating *o = arg;
	struct autoadmin_table *t = state_table(a, o->name);

	if (r == RESULT_OK && t != NULL) {
		state_redefine_table(a, t, &o->new);
		state_mark_due(a, t);
	}
	free_activating(o);
}

void tables_create_activate(struct autoadmin *a, const struct autoadmin_table *t)
{
	struct activating *o = mem_new(sizeof *o);

	o->name = bytes_copy(t->t.name);
	if (!changes_queue(a, &(struct change){
				      .about = o->name, .build = build_activate, .done = on_activated, .arg = o }))
		free_activating(o);
}
