#include "tables/tables_delete.h"

#include <stdlib.h>

#include "catalogue/attrs.h"
#include "catalogue/catalogue.h"
#include "catalogue/changes.h"
#include "catalogue/state.h"
#include "control/await.h"
#include "control/push.h"
#include "env/reply.h"
#include "events/events.h"
#include "events/failures.h"
#include "global/rules.h"
#include "tables/deleted.h"
#include "tables/deletion.h"
#include "tables/tables.h"
#include "tables/tables_drop.h"
#include "tables/tables_update.h"

struct deleting {
	uint64_t conn, rid;
	struct bytes name; /* owned */
	uint64_t id;       /* of the table that is meant; 0: whichever has the name */
	bool failed;       /* ddb-archive could not restore it */
	char *by;
	struct tables_deleting built;
	struct tables_updating begun; /* instead of built, if the table only becomes DELETING */
};

void tables_delete_fini(struct tables_deleting *d)
{
	state_free_drop(d->drop);
	table_fini(&d->rest);
}

/* One entry deletes the table and the tables of its indexes, and lists the groups that nodes must drop. */
void tables_delete_build(struct autoadmin *a, struct catalogue_write *w, const struct autoadmin_table *t,
                         struct tables_deleting *d)
{
	struct autoadmin_table *rows;

	a->changes->next.version++;
	d->drop = mem_new(sizeof *d->drop);
	d->drop->table = t->t.id;
	if (deleted_is_kept(a, t))
		deleted_put(a, w, t, &d->rest);
	else
		tables_drop_add(a, w, d->drop, t);
	for (size_t i = 0; i < t->indexes.n; i++) {
		rows = t->indexes.v[i].local ? NULL : state_table(a, t->indexes.v[i].table);
		if (rows == NULL)
			continue;
		if (d->rest.id != 0)
			d->drop->table = rows->t.id; /* the table's own id is needed when its streams expire */
		tables_drop_add(a, w, d->drop, rows);
		catalogue_delete(a, w, "table", rows->t.name);
	}
	if (d->drop->n > 0)
		tables_drop_put(a, w, d->drop);
	catalogue_delete(a, w, "table", t->t.name);
}

void tables_delete_done(struct autoadmin *a, struct autoadmin_table *t, struct tables_deleting *d, uint64_t conn,
                        uint64_t rid, const char *by)
{
	struct autoadmin_table *rest = NULL;
	struct bytes answer;

	events_add(
		a,
		&(struct event){
			.kind = "table", .of = EVENTS_OF_TABLES, .table = t->t.name, .before = "deleted: ", .by = by });
	deletion_end_report(a, t);
	tables_describe(a, t, TABLE_DELETING, &a->build);
	answer = bytes_copy(item_build_view(&a->build));
	if (d->rest.id != 0)
		rest = deleted_add(a, t, &d->rest);
	else if (deleted_is_wanted(a, t))
		events_say(a, "table", NULL,
		           "table %.*s: its stream was deleted with it; after `ddb upgrade finish` such streams are "
		           "kept for a day",
		           BYTES_ARG(t->t.name));
	for (size_t i = 0; i < t->indexes.n; i++)
		if (!t->indexes.v[i].local)
			tables_drop_forget(a, t->indexes.v[i].table);
	tables_drop_forget(a, t->t.name);
	if (rest != NULL) {
		/* the answer waits until its groups refuse items, and memds lacks the old name */
		rest->pushed = a->push->count;
		await_table(a, conn, rid, answer, rest);
		state_mark_due(a, rest);
	} else {
		await_drop(a, conn, rid, answer, d->drop);
	}
	if (d->drop->n > 0) {
		state_add_drop(a, d->drop);
		d->drop = NULL;
	}
	free((void *)answer.p);
}

/* --- requests ----------------------------------------------------------------------------------------------------- */

static void free_deleting(struct deleting *d)
{
	tables_delete_fini(&d->built);
	tables_update_fini(&d->begun);
	free((void *)d->name.p);
	free(d->by);
	free(d);
}

/* The response waits a moment, until the partitions reject writes and memds has the new status. */
static void answer_deleting(struct autoadmin *a, const struct deleting *d, const struct autoadmin_table *t)
{
	tables_describe(a, t, TABLE_DELETING, &a->build);
	await_table(a, d->conn, d->rid, item_build_view(&a->build), t);
}

static bool build_delete(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct deleting *d = arg;
	struct autoadmin_table *t = state_table(a, d->name);
	char *hold = NULL;

	if (t == NULL || (d->id != 0 && d->id != t->t.id)) {
		tables_not_found(a, d->conn, d->rid, d->name);
	} else if (t->global != NULL) { /* a replica was added meanwhile */
		reply_result(a, d->conn, d->rid, RESULT_IN_USE, RULES_IN_USE);
	} else if (!d->failed && attr_is(t->t.definition, "DeletionProtectionEnabled", ITEM_TRUE)) {
		reply_result(a, d->conn, d->rid, RESULT_INVALID, STATE_PROTECTED);
	} else if (t->t.status == TABLE_DELETING && deletion_is_held(a, t)) {
		answer_deleting(a, d, t);
	} else if (t->t.status != TABLE_DELETING && !d->failed && deletion_must_wait(a, t)) {
		deletion_put_begun(a, w, t, &d->begun.new);
		return true;
	} else if (!d->failed && (hold = deletion_hold_on(a, t)) != NULL) {
		reply_admin(a, d->conn, d->rid, RESULT_IN_USE, hold, BYTES_NONE, true);
	} else {
		tables_delete_build(a, w, t, &d->built);
		return true;
	}
	free(hold);
	free_deleting(d);
	return false;
}

static void on_deleted(struct autoadmin *a, void *arg, enum result r)
{
	struct deleting *d = arg;
	struct autoadmin_table *t = state_table(a, d->name);

	if (r != RESULT_OK || t == NULL) {
		reply_result(a, d->conn, d->rid, r == RESULT_OK ? RESULT_UNKNOWN : r, NULL);
	} else if (d->begun.new.id != 0) {
		events_add(a, &(struct event){ .kind = "table",
		                               .of = EVENTS_OF_TABLES,
		                               .table = d->name,
		                               .before = "to be deleted after its backups: ",
		                               .by = d->by });
		tables_update_done(a, t, &d->begun);
		answer_deleting(a, d, t);
	} else {
		tables_delete_done(a, t, &d->built, d->conn, d->rid, d->by);
	}
	free_deleting(d);
}

/* An import has the attribute Restore, too, but no source. */
static bool is_restored(const struct autoadmin_table *t)
{
	struct value v;

	return item_get(t->t.definition, BYTES_LIT("Restore"), &v) && item_get(v.body, BYTES_LIT("Table"), &v);
}

/* Is this the table that ddb-archive could not restore?  Earlier versions do not name its version. */
static bool is_failed_restore(const struct autoadmin_table *t, struct bytes body)
{
	uint64_t version;

	return t != NULL && t->t.restoring && item_check(body) &&
	       (!catalogue_u64(body, "Version", &version) || version == t->t.version);
}

static bool has_blocking_partition(const struct autoadmin_table *t)
{
	for (size_t i = 0; t != NULL && i < t->nparts; i++)
		if (t->part[i].progress.blocks_work)
			return true;
	return false;
}

/* Does work on t wait for lost rows or missing replicas (balance/stalls.c)?  Then t might never become ACTIVE. */
static bool is_stuck(const struct autoadmin *a, const struct autoadmin_table *t)
{
	for (size_t i = 0; i < t->indexes.n; i++)
		if (!t->indexes.v[i].local && has_blocking_partition(state_table(a, t->indexes.v[i].table)))
			return true;
	return has_blocking_partition(t);
}

/* Deleting a table ends its restore. */
void tables_delete_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	struct bytes name = m->name, body = m->body;
	struct autoadmin_table *t = state_table(a, name);
	bool failed = body.n > 0;
	struct deleting *d;
	char *text;

	if (failed && !is_failed_restore(t, body)) {
		tables_not_found(a, conn, rid, name);
		return;
	}
	if (t != NULL && tables_status(t) != TABLE_ACTIVE && t->t.status != TABLE_DELETING &&
	    !(t->serving && (failed || is_restored(t))) && !is_stuck(a, t)) {
		text = mem_fmt("Attempt to change a resource which is still in use: Table is being %s: %.*s",
		               tables_status(t) == TABLE_CREATING ? "created" : "updated", BYTES_ARG(name));
		reply_result(a, conn, rid, RESULT_IN_USE, text);
		free(text);
		return;
	}
	if (t != NULL)
		deleted_is_kept(a, t); /* if the level has to rise, that is written first */
	if (failed)
		failures_add(a, name, body);
	d = mem_new(sizeof *d);
	*d = (struct deleting){ .conn = conn,
		                .rid = rid,
		                .name = bytes_copy(name),
		                .id = failed ? t->t.id : m->table,
		                .failed = failed,
		                .by = events_by(m) };
	if (!changes_queue(a,
	                   &(struct change){ .about = d->name, .build = build_delete, .done = on_deleted, .arg = d })) {
		reply_result(a, conn, rid, RESULT_OVERLOADED, NULL);
		free_deleting(d);
	}
}

void tables_delete(struct autoadmin *a, const struct autoadmin_table *t)
{
	tables_delete_request(a, 0, 0, &(struct msg_admin){ .name = t->t.name, .table = t->t.id });
}
