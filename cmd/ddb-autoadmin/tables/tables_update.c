#include "tables/tables_update.h"

#include <assert.h>
#include <stdlib.h>

#include "catalogue/attrs.h"
#include "catalogue/catalogue.h"
#include "catalogue/changes.h"
#include "catalogue/state.h"
#include "control/await.h"
#include "control/level.h"
#include "control/push.h"
#include "data/attr.h"
#include "env/reply.h"
#include "events/events.h"
#include "global/rules.h"
#include "plan/quotas.h"
#include "tables/deletion.h"
#include "tables/tables.h"
#include "tables/tables_drop.h"
#include "tables/tables_index.h"
#include "tables/tables_make.h"
#include "tables/tables_policy.h"
#include "tables/tables_warm.h"

#define NOT_ALLOWED "this change of the table's definition is not allowed"

struct updating {
	uint64_t conn, rid;        /* conn 0: autoadmin itself makes the change */
	struct bytes name, change; /* owned */
	char *by;
	struct tables_updating built;
};

void tables_update_fini(struct tables_updating *u)
{
	table_fini(&u->new);
	tables_make_fini(&u->rows);
	state_free_drop(u->drop);
	free((void *)u->gone.p);
}

static void free_updating(struct updating *u)
{
	tables_update_fini(&u->built);
	free((void *)u->name.p);
	free((void *)u->change.p);
	free(u->by);
	free(u);
}

/*
 * Attributes that a request cannot change: the catalogue gives them out, they are counted, or the items are stored by
 * them.
 */
static bool is_fixed(struct bytes name)
{
	static const char *const fixed[] = { "Id",        "Schema",         "TableName",        TABLE_STATUS,
		                             "TableArn",  "TableId",        "CreationDateTime", "KeySchema",
		                             "ItemCount", "TableSizeBytes", "NextIndex",        "IndexVersion",
		                             "Splits",    "Streams",        DELETION_SETTLED };

	return bytes_among(name, fixed, ARRAY_LEN(fixed));
}

static bool is_version(struct bytes old, struct value wanted)
{
	struct value v;

	return item_get(old, BYTES_LIT("Version"), &v) && item_value_eq(v, wanted);
}

enum result tables_update_apply(struct item_build *b, struct bytes old, struct bytes change, uint64_t version,
                                struct table *out)
{
	static const char *const own[] = { "Version" };
	struct bytes name;
	struct value v;

	for (struct item_iter it = item_iter(change); item_next_pair(&it, &name, &v);) {
		if (bytes_is(name, "Version") && !is_version(old, v))
			return RESULT_STALE_SCHEMA;
		if (is_fixed(name))
			return RESULT_INVALID;
	}
	item_build_reset(b);
	item_build_item(b);
	attr_put_u64(b, "Version", version);
	attrs_merge(b, old, change, own, ARRAY_LEN(own));
	return item_build_close(b) && item_build_ok(b) && table_init(out, item_build_view(b)) ? RESULT_OK
	                                                                                      : RESULT_INVALID;
}

/* Deletes the tables of indexes that the new definition does not have, in the same entry. */
static void drop_index_tables(struct autoadmin *a, struct tables_updating *u, const struct autoadmin_table *t,
                              struct catalogue_write *w)
{
	struct buf gone = { 0 };
	struct index_set set;

	if (t->indexes.n == 0 || !index_set_init(&set, u->new.definition))
		return;
	for (size_t i = 0; i < t->indexes.n; i++) {
		const struct index *x = &t->indexes.v[i];
		struct autoadmin_table *rows = x->local || index_set_of(&set, x->id) != NULL ? NULL
		                                                                             : state_table(a, x->table);

		if (rows == NULL)
			continue;
		if (u->drop == NULL)
			u->drop = mem_new(sizeof *u->drop);
		u->drop->table = rows->t.id;
		tables_drop_add(a, w, u->drop, rows);
		catalogue_delete(a, w, "table", rows->t.name);
		buf_lenbytes(&gone, rows->t.name);
	}
	if (u->drop != NULL)
		tables_drop_put(a, w, u->drop);
	u->gone = bytes_copy(buf_view(&gone));
	buf_fini(&gone);
	index_set_fini(&set);
}

enum result tables_update_build(struct autoadmin *a, struct catalogue_write *w, const struct autoadmin_table *t,
                                struct bytes change, struct tables_updating *u, struct buf *why)
{
	const char *text = NOT_ALLOWED;
	enum result r = tables_index_check(a, change, why);
	char limit[256];

	if (r != RESULT_OK)
		return r;
	a->changes->next.version++;
	u->rows.next = a->changes->making;
	a->changes->making = &u->rows;
	r = tables_update_apply(&a->build, t->t.definition, change, a->changes->next.version, &u->new);
	if (r == RESULT_OK && !tables_index_number(&u->new, t->t.definition, level_reach(a), autoadmin_wall_ms(a)))
		r = RESULT_INVALID;
	if (r == RESULT_OK && !tables_warm_begin(a, t, &u->new))
		r = RESULT_INVALID;
	if (r == RESULT_OK && !quotas_allow(a, &u->new, limit, sizeof limit)) {
		r = RESULT_LIMIT;
		text = limit;
	}
	if (r == RESULT_OK)
		r = tables_make_indexes(a, w, &u->new, &u->rows, &text);
	if (r != RESULT_OK) {
		buf_str(why, r == RESULT_STALE_SCHEMA ? "" : text);
		return r;
	}
	drop_index_tables(a, u, t, w);
	state_put_definition(a, w, t, u->new.definition);
	return RESULT_OK;
}

static void record_update_events(struct autoadmin *a, const struct tables_updating *u, const struct autoadmin_table *t)
{
	const struct table *old = &t->t, *new = &u->new;

	if (old->restoring && !new->restoring) {
		char *by = events_restored_by(old->definition);

		events_add(a, &(struct event){ .kind = "restore",
		                               .of = EVENTS_OF_TABLES,
		                               .table = old->name,
		                               .before = "restored: ",
		                               .by = by });
		free(by);
	}
	if (new->billing == TABLE_PROVISIONED && (old->billing != new->billing || old->read_units != new->read_units ||
	                                          old->write_units != new->write_units))
		events_say(a, "limit", NULL, "table %.*s: %llu read and %llu write capacity units are provisioned",
		           BYTES_ARG(old->name), (unsigned long long)new->read_units,
		           (unsigned long long)new->write_units);
	else if (old->billing != new->billing)
		events_say(a, "limit", NULL, "table %.*s: capacity is on demand", BYTES_ARG(old->name));
}

void tables_update_done(struct autoadmin *a, struct autoadmin_table *t, struct tables_updating *u)
{
	struct bytes rest, name;

	assert(t->t.id == u->new.id);
	for (rest = u->gone; msg_list_next(&rest, &name);)
		tables_drop_forget(a, name);
	if (u->drop != NULL)
		state_add_drop(a, u->drop);
	u->drop = NULL;
	tables_make_done(a, &u->rows);
	record_update_events(a, u, t);
	state_redefine_table(a, t, &u->new);
	if (t->serving)
		push_table(a, t, false);
	state_mark_due(a, t);
}

/* --- requests ----------------------------------------------------------------------------------------------------- */

static bool sets_members(struct bytes change)
{
	struct bytes name;
	struct value v;

	for (struct item_iter it = item_iter(change); item_next_pair(&it, &name, &v);)
		if (rules_owns(name))
			return true;
	return false;
}

/* A client's change of a global table may be refused, and gives the settings that it alters new versions. */
static enum result stamp_change(struct autoadmin *a, const struct autoadmin_table *t, struct updating *u,
                                struct buf *why)
{
	const struct rules_case c = { t->t.name, t, t->global->region, a->env.wall_us(a->env.ctx), 0 };
	struct rules_verdict v;
	struct table new = { 0 };
	enum result r = tables_update_apply(&a->build, t->t.definition, u->change, t->t.version, &new);

	if (r != RESULT_OK) {
		buf_str(why, r == RESULT_STALE_SCHEMA ? "" : NOT_ALLOWED);
		return r;
	}
	r = rules_update(&c, u->change, new.definition, &v);
	buf_bytes(why, buf_view(&v.why));
	if (r == RESULT_OK && v.effect == RULES_UPDATE) {
		free((void *)u->change.p);
		u->change = bytes_copy(item_build_view(&v.item));
	}
	rules_fini(&v);
	table_fini(&new);
	return r;
}

static enum result check_update(struct autoadmin *a, const struct autoadmin_table *t, struct updating *u,
                                struct buf *why)
{
	if (t->t.status == TABLE_DELETING && u->conn != 0) {
		buf_fmt(why, "Attempt to change a resource which is still in use: Table is being deleted: %.*s",
		        BYTES_ARG(u->name));
		return RESULT_IN_USE;
	}
	/* Only ddb-archive changes a table that is being restored, and only to end the restore. */
	if (!t->serving || (t->t.restoring && !attr_is(u->change, "Restore", ITEM_NULL))) {
		buf_fmt(why, "Attempt to change a resource which is still in use: Table is being created: %.*s",
		        BYTES_ARG(u->name));
		return RESULT_IN_USE;
	}
	if (sets_members(u->change)) {
		buf_str(why, NOT_ALLOWED);
		return RESULT_INVALID;
	}
	if (t->global == NULL && attr_has(u->change, RULES_PROTECTION)) {
		buf_str(why, "One or more parameter values were invalid: " RULES_PROTECTION
		             " can only be specified for a replica of a global table");
		return RESULT_INVALID;
	}
	return t->global != NULL && u->conn != 0 ? stamp_change(a, t, u, why) : RESULT_OK;
}

static bool build_update(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct updating *u = arg;
	struct autoadmin_table *t = state_table(a, u->name);
	struct buf why = { 0 };
	enum result r;

	if (t == NULL) {
		tables_not_found(a, u->conn, u->rid, u->name);
		free_updating(u);
		return false;
	}
	r = check_update(a, t, u, &why);
	if (r == RESULT_OK)
		r = tables_policy_check(a, u->change, &why);
	if (r == RESULT_OK)
		r = tables_update_build(a, w, t, u->change, &u->built, &why);
	if (r != RESULT_OK) {
		reply_refusal(a, u->conn, u->rid, r, &why);
		free_updating(u);
	}
	buf_fini(&why);
	return r == RESULT_OK;
}

static void on_updated(struct autoadmin *a, void *arg, enum result r)
{
	struct updating *u = arg;
	struct autoadmin_table *t = state_table(a, u->name);

	if (r != RESULT_OK || t == NULL) {
		reply_result(a, u->conn, u->rid, r == RESULT_OK ? RESULT_UNKNOWN : r, NULL);
	} else {
		if (u->conn != 0)
			events_changed(a, &t->t, &u->built.new, u->by);
		tables_update_done(a, t, &u->built);
		tables_describe(a, t, tables_status(t), &a->build);
		await_table(a, u->conn, u->rid, item_build_view(&a->build), t);
	}
	free_updating(u);
}

void tables_update_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	struct bytes name = m->name, change = m->body;
	struct updating *u;
	struct change job;

	if (change.n > TABLE_DEFINITION_MAX) {
		reply_result(a, conn, rid, RESULT_INVALID, "malformed change");
		return;
	}
	tables_policy_prepare(a, change);
	tables_index_prepare(a, change);
	u = mem_new(sizeof *u);
	*u = (struct updating){
		.conn = conn, .rid = rid, .name = bytes_copy(name), .change = bytes_copy(change), .by = events_by(m)
	};
	job = (struct change){ .about = u->name, .places = true, .build = build_update, .done = on_updated, .arg = u };
	if (!changes_queue(a, &job))
		on_updated(a, u, RESULT_OVERLOADED);
}

void tables_update(struct autoadmin *a, struct bytes name, struct bytes change)
{
	tables_update_request(a, 0, 0, &(struct msg_admin){ .name = name, .body = change });
}
