#include "tables/tables_update.h"

#include <assert.h>
#include <stdlib.h>

#include "catalog/catalogue.h"
#include "catalog/changes.h"
#include "catalog/state.h"
#include "control/await.h"
#include "control/level.h"
#include "control/push.h"
#include "env/reply.h"
#include "events/events.h"
#include "plan/quotas.h"
#include "tables/tables.h"
#include "tables/tables_drop.h"
#include "tables/tables_index.h"
#include "tables/tables_make.h"
#include "tables/tables_warm.h"

struct updating {
	uint64_t conn, rid;
	struct bytes name, change; /* owned */
	struct table new;          /* once built */
	struct tables_new rows;    /* the tables of new indexes */
	struct aa_drop *drop;      /* owned: the groups of removed indexes */
	struct bytes gone;         /* list of their tables' names; owned */
};

static void free_updating(struct updating *u)
{
	table_fini(&u->new);
	tables_make_fini(&u->rows);
	state_free_drop(u->drop);
	free((void *)u->gone.p);
	free((void *)u->name.p);
	free((void *)u->change.p);
	free(u);
}

/*
 * Attributes that a request cannot change: the catalogue gives them out, they are counted, or the items are stored by
 * them.
 */
static bool is_fixed(struct bytes name)
{
	static const char *const fixed[] = { "Id",        "Schema",         "TableName",        "TableStatus",
		                             "TableArn",  "TableId",        "CreationDateTime", "KeySchema",
		                             "ItemCount", "TableSizeBytes", "NextIndex",        "IndexVersion",
		                             "Splits",    "Streams" };

	for (size_t i = 0; i < ARRAY_LEN(fixed); i++)
		if (bytes_is(name, fixed[i]))
			return true;
	return false;
}

static bool is_version(struct bytes old, struct value wanted)
{
	struct value v;

	return item_get(old, BYTES_LIT("Version"), &v) && item_value_eq(v, wanted);
}

enum result tables_update_apply(struct item_build *b, struct bytes old, struct bytes change, uint64_t version,
                                struct table *out)
{
	struct item_iter it = item_iter(change);
	struct bytes name;
	struct value v, ignored;

	item_build_reset(b);
	item_build_item(b);
	item_build_name(b, BYTES_LIT("Version")), item_build_u64(b, version);
	while (item_next_pair(&it, &name, &v)) {
		if (bytes_is(name, "Version")) {
			if (!is_version(old, v))
				return RESULT_STALE_SCHEMA;
			continue;
		}
		if (is_fixed(name))
			return RESULT_INVALID;
		if (v.tag == ITEM_NULL)
			continue;
		item_build_name(b, name);
		item_build_raw(b, v.raw);
	}
	for (it = item_iter(old); item_next_pair(&it, &name, &v);) {
		if (bytes_is(name, "Version") || item_get(change, name, &ignored))
			continue;
		item_build_name(b, name);
		item_build_raw(b, v.raw);
	}
	return item_build_close(b) && item_build_ok(b) && table_init(out, item_build_view(b)) ? RESULT_OK
	                                                                                      : RESULT_INVALID;
}

static bool refuse_update(struct aa *a, struct updating *u, enum result r, const char *text)
{
	reply_result(a, u->conn, u->rid, r, text);
	free_updating(u);
	return false;
}

/* Deletes the tables of indexes that the new definition does not have, in the same entry. */
static void drop_index_tables(struct aa *a, struct updating *u, const struct aa_table *t, struct catalogue_write *w)
{
	struct buf gone = { 0 };
	struct index_set set;

	if (t->indexes.n == 0 || !index_set_init(&set, u->new.definition))
		return;
	for (size_t i = 0; i < t->indexes.n; i++) {
		const struct index *x = &t->indexes.v[i];
		struct aa_table *rows = x->local || index_set_of(&set, x->id) != NULL ? NULL : state_table(a, x->table);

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

/* Only ddb-archive changes a table that is being restored, and only to end the restore. */
static bool ends_restore(struct bytes change)
{
	struct value v;

	return item_get(change, BYTES_LIT("Restore"), &v) && v.tag == ITEM_NULL;
}

static bool build_update(struct aa *a, void *arg, struct catalogue_write *w)
{
	struct updating *u = arg;
	struct aa_table *t = state_table(a, u->name);
	const char *why = "this change of the table's definition is not allowed";
	enum result r;
	char *text, limit[256];

	if (t == NULL) {
		tables_not_found(a, u->conn, u->rid, u->name);
		free_updating(u);
		return false;
	}
	if (!t->serving || (t->t.restoring && !ends_restore(u->change))) {
		text = mem_fmt("Attempt to change a resource which is still in use: Table is being created: %.*s",
		               BYTES_ARG(u->name));
		refuse_update(a, u, RESULT_IN_USE, text);
		free(text);
		return false;
	}
	a->changes->next.version++;
	u->rows.next = a->changes->making;
	a->changes->making = &u->rows;
	r = tables_update_apply(&a->build, t->t.definition, u->change, a->changes->next.version, &u->new);
	if (r == RESULT_OK && !tables_index_number(&u->new, t->t.definition, level_reach(a), aa_wall_ms(a)))
		r = RESULT_INVALID;
	if (r == RESULT_OK && !tables_warm_begin(a, t, &u->new))
		r = RESULT_INVALID;
	if (r == RESULT_OK && !quotas_allow(a, &u->new, limit, sizeof limit)) {
		r = RESULT_LIMIT;
		why = limit;
	}
	if (r == RESULT_OK)
		r = tables_make_indexes(a, w, &u->new, &u->rows, &why);
	if (r != RESULT_OK)
		return refuse_update(a, u, r, r == RESULT_STALE_SCHEMA ? NULL : why);
	drop_index_tables(a, u, t, w);
	state_put_definition(a, w, t, u->new.definition);
	return true;
}

static void record_update_events(struct aa *a, const struct updating *u, const struct aa_table *t)
{
	const struct table *old = &t->t, *new = &u->new;

	if (old->restoring && !new->restoring)
		events_add(a, &(struct event){ .kind = "restore",
		                               .of = EVENTS_OF_TABLES,
		                               .table = u->name,
		                               .before = "restored: " });
	if (new->billing == TABLE_PROVISIONED && (old->billing != new->billing || old->read_units != new->read_units ||
	                                          old->write_units != new->write_units))
		events_say(a, "limit", NULL, "table %.*s: %llu read and %llu write capacity units are provisioned",
		           BYTES_ARG(u->name), (unsigned long long)new->read_units,
		           (unsigned long long)new->write_units);
	else if (old->billing != new->billing)
		events_say(a, "limit", NULL, "table %.*s: capacity is on demand", BYTES_ARG(u->name));
}

static void on_updated(struct aa *a, void *arg, enum result r)
{
	struct updating *u = arg;
	struct aa_table *t = state_table(a, u->name);
	struct bytes rest, name;

	if (r != RESULT_OK || t == NULL) {
		refuse_update(a, u, r == RESULT_OK ? RESULT_UNKNOWN : r, NULL);
		return;
	}
	assert(t->t.id == u->new.id);
	for (rest = u->gone; msg_list_next(&rest, &name);)
		tables_drop_forget(a, name);
	if (u->drop != NULL)
		state_add_drop(a, u->drop);
	u->drop = NULL;
	tables_make_done(a, &u->rows);
	record_update_events(a, u, t);
	state_redefine_table(a, t, &u->new);
	push_table(a, t, false);
	tables_describe(a, t, tables_status(t), &a->build);
	await_table(a, u->conn, u->rid, item_build_view(&a->build), t);
	state_mark_due(a, t);
	free_updating(u);
}

static void queue_update(struct aa *a, uint64_t conn, uint64_t rid, struct bytes name, struct bytes change)
{
	struct updating *u;
	struct change job;

	if (change.n > TABLE_DEFINITION_MAX || !item_check(change)) {
		reply_result(a, conn, rid, RESULT_INVALID, "malformed change");
		return;
	}
	u = mem_new(sizeof *u);
	*u = (struct updating){ .conn = conn, .rid = rid, .name = bytes_copy(name), .change = bytes_copy(change) };
	job = (struct change){ .about = u->name, .places = true, .build = build_update, .done = on_updated, .arg = u };
	if (!changes_queue(a, &job))
		refuse_update(a, u, RESULT_OVERLOADED, NULL);
}

void tables_update_request(struct aa *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	queue_update(a, conn, rid, m->name, m->body);
}

void tables_update(struct aa *a, struct bytes name, struct bytes change)
{
	queue_update(a, 0, 0, name, change);
}
