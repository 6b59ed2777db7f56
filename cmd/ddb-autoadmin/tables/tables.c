/* What routers and `ddb` ask for: tables and reports; to describe, list and delete tables. */
#include <stdio.h>
#include <stdlib.h>

#include "autoadmin.h"
#include "base/mem.h"

#define LIST_MAX 100

void reply_admin(struct aa *a, uint64_t conn, uint64_t rid, enum result r, const char *text, struct bytes body,
                 bool more)
{
	struct buf b = { 0 };

	if (a->stopping || conn == 0)
		return;
	msg_put_admin_done(
		&b, &(struct msg_admin_done){ (uint16_t)r, text != NULL ? bytes_str(text) : BYTES_NONE, more, body },
		MSG_VERSION);
	a->env.reply(a->env.ctx, conn, rid, MSG_admin_done, buf_view(&b));
	buf_fini(&b);
}

/* --- describe ----------------------------------------------------------------------------------------------------- */

bool state_is_hidden(struct bytes name)
{
	return bytes_starts(name, BYTES_LIT("#"));
}

void tables_count(struct aa *a, const struct aa_table *t, uint64_t *rows, uint64_t *bytes)
{
	*rows = *bytes = 0;
	for (size_t i = 0; i < t->nparts; i++) {
		const struct replica_report *best = replicas_freshest(a, t->part[i].group);

		if (best == NULL)
			continue;
		*rows += best->rows;
		*bytes += best->bytes;
	}
}

static bool is_counted(struct bytes name)
{
	return bytes_is(name, "TableStatus") || bytes_is(name, "ItemCount") || bytes_is(name, "TableSizeBytes");
}

void tables_describe_as(struct aa *a, const struct aa_table *t, enum table_status status, struct item_build *b)
{
	struct item_iter it = item_iter(t->t.definition);
	uint64_t rows, bytes;
	struct bytes name;
	struct value v;

	tables_count(a, t, &rows, &bytes);
	item_build_reset(b);
	item_build_item(b);
	while (item_next_pair(&it, &name, &v)) {
		if (is_counted(name) || tables_index_is_list(name))
			continue;
		item_build_name(b, name);
		item_build_raw(b, v.raw);
	}
	item_build_name(b, BYTES_LIT("TableStatus")), item_build_s(b, bytes_str(table_status_name(status)));
	item_build_name(b, BYTES_LIT("ItemCount")), item_build_u64(b, rows);
	item_build_name(b, BYTES_LIT("TableSizeBytes")), item_build_u64(b, bytes);
	tables_index_describe(a, t, b);
	tables_stream_describe(t, b);
	item_build_close(b);
}

enum table_status tables_status(const struct aa_table *t)
{
	return !t->serving || t->t.restoring ? TABLE_CREATING
	       : state_indexes_changing(t)   ? TABLE_UPDATING
	                                     : TABLE_ACTIVE;
}

void tables_describe(struct aa *a, struct aa_table *t, struct item_build *b)
{
	tables_describe_as(a, t, tables_status(t), b);
}

void tables_not_found(struct aa *a, uint64_t conn, uint64_t rid, struct bytes name)
{
	const char *failure = failures_of(a, name);
	char *text = failure != NULL ? mem_str(failure)
	                             : mem_fmt("Requested resource not found: Table: %.*s not found", BYTES_ARG(name));

	reply_admin(a, conn, rid, RESULT_NO_TABLE, text, BYTES_NONE, false);
	free(text);
}

static void describe(struct aa *a, uint64_t conn, uint64_t rid, struct bytes name)
{
	struct aa_table *t = state_table(a, name);

	if (t == NULL) {
		tables_not_found(a, conn, rid, name);
		return;
	}
	tables_describe(a, t, &a->build);
	reply_admin(a, conn, rid, RESULT_OK, NULL, item_build_view(&a->build), false);
}

/* --- list --------------------------------------------------------------------------------------------------------- */

static int compare_names(const void *pa, const void *pb)
{
	const struct aa_table *const *x = pa, *const *y = pb;

	return bytes_cmp((*x)->t.name, (*y)->t.name);
}

static void list(struct aa *a, uint64_t conn, uint64_t rid, struct bytes after, uint32_t limit)
{
	size_t n = HASH_COUNT(a->tables), i = 0, given = 0;
	struct aa_table **v = mem_new(n * sizeof *v + 1);
	struct buf names = { 0 };

	for (struct aa_table *t = a->tables; t != NULL; t = t->hh.next)
		if (!state_is_hidden(t->t.name))
			v[i++] = t;
	n = i;
	qsort(v, n, sizeof *v, compare_names);
	limit = limit > 0 && limit < LIST_MAX ? limit : LIST_MAX;
	for (i = 0; i < n && given < limit; i++) {
		if (after.n > 0 && bytes_cmp(v[i]->t.name, after) <= 0)
			continue;
		buf_lenbytes(&names, v[i]->t.name);
		given++;
	}
	reply_admin(a, conn, rid, RESULT_OK, NULL, buf_view(&names), i < n);
	buf_fini(&names);
	free(v);
}

/* --- for ddb-archive ---------------------------------------------------------------------------------------------- */

/* Tables with point-in-time recovery, or all, and those that are being restored. */
static void archived(struct aa *a, uint64_t conn, uint64_t rid, bool all)
{
	struct buf list = { 0 };

	for (const struct aa_table *t = a->tables; t != NULL; t = t->hh.next)
		if (((all && !state_is_hidden(t->t.name)) || t->t.recovery || t->t.restoring) && t->serving) {
			buf_u8(&list, t->t.restoring);
			buf_u64(&list, t->t.id);
			buf_lenbytes(&list, t->t.name);
		}
	reply_admin(a, conn, rid, RESULT_OK, NULL, buf_view(&list), false);
	buf_fini(&list);
}

/* The name of a table that is being restored from the backup with this ARN; empty: there is none. */
static void restored_from(struct aa *a, uint64_t conn, uint64_t rid, struct bytes arn)
{
	const struct aa_table *t = a->tables;
	struct value v;

	while (t != NULL && !(t->t.restoring && item_get(t->t.definition, BYTES_LIT("Restore"), &v) &&
	                      item_get(v.body, BYTES_LIT("Backup"), &v) && bytes_eq(v.body, arn)))
		t = t->hh.next;
	reply_admin(a, conn, rid, RESULT_OK, NULL, t != NULL ? t->t.name : BYTES_NONE, false);
}

/* --- delete ------------------------------------------------------------------------------------------------------- */

struct deleting {
	uint64_t conn, rid;
	struct bytes name;    /* owned */
	struct aa_drop *drop; /* owned until done */
	struct table rest;    /* what stays for its streams; id 0: nothing */
	uint64_t failed;      /* the id of the table, if ddb-archive could not fill it; else 0 */
};

static void free_deleting(struct deleting *d)
{
	if (d->drop != NULL)
		free(d->drop->group);
	free(d->drop);
	table_fini(&d->rest);
	free((void *)d->name.p);
	free(d);
}

void tables_drop_add(struct aa_drop *d, const struct aa_table *t)
{
	d->group = mem_resize(d->group, (d->n + t->nparts) * sizeof *d->group);
	for (size_t i = 0; i < t->nparts; i++)
		d->group[d->n++] = t->part[i].group;
}

void tables_drop_put(struct aa *a, struct catalogue_write *w, const struct aa_drop *d)
{
	struct item_build *b;
	uint8_t *groups;
	char sk[24];

	snprintf(sk, sizeof sk, "%llu", (unsigned long long)d->table);
	b = catalogue_row(a, "drop", bytes_str(sk));
	item_build_name(b, BYTES_LIT("groups"));
	groups = item_build_b_room(b, 8 * d->n);
	for (size_t i = 0; i < d->n; i++)
		store_u64(groups + 8 * i, d->group[i]);
	catalogue_put(a, w, NULL);
}

/* One entry deletes the table and the tables of its indexes, and lists the groups that nodes must drop. */
static bool build_delete(struct aa *a, void *arg, struct catalogue_write *w)
{
	struct deleting *d = arg;
	struct aa_table *t = state_table(a, d->name);
	struct aa_table *rows;
	struct value v;

	if (t == NULL || (d->failed != 0 && d->failed != t->t.id)) {
		tables_not_found(a, d->conn, d->rid, d->name);
		free_deleting(d);
		return false;
	}
	if (d->failed == 0 && item_get(t->t.definition, BYTES_LIT("DeletionProtectionEnabled"), &v) &&
	    v.tag == ITEM_TRUE) {
		reply_admin(a, d->conn, d->rid, RESULT_INVALID,
		            "Resource cannot be deleted as it is currently protected against deletion. "
		            "Disable deletion protection first.",
		            BYTES_NONE, false);
		free_deleting(d);
		return false;
	}
	a->next.version++;
	d->drop = mem_new(sizeof *d->drop);
	d->drop->table = t->t.id;
	if (deleted_is_kept(a, t)) {
		deleted_put(a, w, t, &d->rest);
	} else {
		tables_drop_add(d->drop, t);
		split_rows_drop(a, w, d->drop, t);
	}
	for (size_t i = 0; i < t->indexes.n; i++) {
		rows = t->indexes.v[i].local ? NULL : state_table(a, t->indexes.v[i].table);
		if (rows == NULL)
			continue;
		if (d->rest.id != 0)
			d->drop->table = rows->t.id; /* the table's own number is for the day when its groups go */
		tables_drop_add(d->drop, rows);
		split_rows_drop(a, w, d->drop, rows);
		catalogue_delete(a, w, "table", rows->t.name);
	}
	if (d->drop->n > 0)
		tables_drop_put(a, w, d->drop);
	catalogue_delete(a, w, "table", d->name);
	return true;
}

void tables_drop_forget(struct aa *a, struct bytes name)
{
	struct aa_table *t = state_table(a, name);

	if (t == NULL)
		return;
	push_table(a, t, true);
	split_rows_forget(a, t);
	state_remove_table(a, t);
}

void tables_drop_begin(struct aa *a, struct aa_drop *d)
{
	d->since = a->now;
	d->next = a->drops;
	a->drops = d;
	reconcile_drop(a, d);
}

static void on_deleted(struct aa *a, void *arg, enum result r)
{
	struct deleting *d = arg;
	struct aa_table *t = state_table(a, d->name), *rest = NULL;
	struct bytes answer;

	if (r != RESULT_OK || t == NULL) {
		reply_admin(a, d->conn, d->rid, r == RESULT_OK ? RESULT_UNKNOWN : r, NULL, BYTES_NONE, false);
		free_deleting(d);
		return;
	}
	events_add(a,
	           &(struct event){ .kind = "table", .of = EVENTS_OF_TABLES, .table = d->name, .before = "deleted: " });
	tables_describe_as(a, t, TABLE_DELETING, &a->build);
	answer = bytes_copy(item_build_view(&a->build));
	if (d->rest.id != 0)
		rest = deleted_add(a, t, &d->rest);
	else if (!t->deleted && a->options.stream_ms > 0 && tables_stream_until(a, t) > aa_wall_ms(a))
		events_say(a, "table", NULL,
		           "table %.*s: its stream went with it; after `ddb upgrade finish` streams stay for a day",
		           BYTES_ARG(d->name));
	for (size_t i = 0; i < t->indexes.n; i++)
		if (!t->indexes.v[i].local)
			tables_drop_forget(a, t->indexes.v[i].table);
	tables_drop_forget(a, d->name);
	if (rest != NULL) {
		/* the answer waits until its groups refuse items, and memds lacks the old name */
		rest->pushed = a->pushes;
		await_table(a, d->conn, d->rid, answer, rest);
		reconcile_table(a, rest);
	} else {
		await_drop(a, d->conn, d->rid, answer, d->drop);
	}
	if (d->drop->n > 0) {
		tables_drop_begin(a, d->drop);
		d->drop = NULL;
	}
	free((void *)answer.p);
	free_deleting(d);
}

/* An import has the attribute Restore, too, but no source. */
static bool is_restored(const struct aa_table *t)
{
	struct value v;

	return item_get(t->t.definition, BYTES_LIT("Restore"), &v) && item_get(v.body, BYTES_LIT("Table"), &v);
}

/* Is this the table that ddb-archive could not fill?  Earlier versions do not name its version. */
static bool is_unfilled(const struct aa_table *t, struct bytes body)
{
	uint64_t version;

	return t != NULL && t->t.restoring && item_check(body) &&
	       (!catalogue_u64(body, "Version", &version) || version == t->t.version);
}

/* Dropping a table ends its restore.  body: empty, or ddb-archive cannot fill the table, and may say why. */
static void delete_table(struct aa *a, uint64_t conn, uint64_t rid, struct bytes name, struct bytes body)
{
	struct aa_table *t = state_table(a, name);
	bool failed = body.n > 0;
	struct deleting *d;
	char *text;

	if (failed && !is_unfilled(t, body)) {
		tables_not_found(a, conn, rid, name);
		return;
	}
	if (t != NULL && tables_status(t) != TABLE_ACTIVE && !(t->serving && (failed || is_restored(t)))) {
		text = mem_fmt("Attempt to change a resource which is still in use: Table is being %s: %.*s",
		               tables_status(t) == TABLE_CREATING ? "created" : "updated", BYTES_ARG(name));
		reply_admin(a, conn, rid, RESULT_IN_USE, text, BYTES_NONE, false);
		free(text);
		return;
	}
	if (t != NULL)
		deleted_is_kept(a, t); /* if the level has to rise, that is written first */
	if (failed)
		failures_add(a, name, body);
	d = mem_new(sizeof *d);
	*d = (struct deleting){ .conn = conn, .rid = rid, .name = bytes_copy(name), .failed = failed ? t->t.id : 0 };
	if (!changes_queue(a,
	                   &(struct change){ .about = d->name, .build = build_delete, .done = on_deleted, .arg = d })) {
		reply_admin(a, conn, rid, RESULT_OVERLOADED, NULL, BYTES_NONE, false);
		free_deleting(d);
	}
}

void tables_delete(struct aa *a, struct bytes name)
{
	delete_table(a, 0, 0, name, BYTES_NONE);
}

/* --- dispatch ----------------------------------------------------------------------------------------------------- */

static void status(struct aa *a, uint64_t conn, uint64_t rid)
{
	struct buf json = { 0 };

	report_write(a, &json);
	reply_admin(a, conn, rid, RESULT_OK, NULL, buf_view(&json), false);
	buf_fini(&json);
}

void admin_dispatch(struct aa *a, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct msg_admin m;

	if (!msg_get_admin(body, &m, MSG_VERSION) || m.name.n > TABLE_NAME_MAX)
		reply_admin(a, conn, rid, RESULT_INVALID, "malformed", BYTES_NONE, false);
	else if (bytes_is(m.verb, "status"))
		status(a, conn, rid);
	else if (!lease_active(a))
		reply_admin(a, conn, rid, RESULT_NOT_READY, NULL, BYTES_NONE, false);
	else if (bytes_starts(m.verb, BYTES_LIT("node-")))
		node_admin_request(a, conn, rid, &m);
	else if (bytes_is(m.verb, "level"))
		level_request(a, conn, rid, m.body);
	else if (bytes_is(m.verb, "event"))
		events_record_request(a, conn, rid, &m);
	else if (bytes_is(m.verb, "trouble"))
		troubles_request(a, conn, rid, &m);
	else if (bytes_is(m.verb, "restored-from"))
		restored_from(a, conn, rid, m.body);
	else if (bytes_is(m.verb, "restore-event"))
		failures_request(a, conn, rid, m.body);
	else if (bytes_is(m.verb, "events"))
		events_request(a, conn, rid, &m);
	else if (state_is_hidden(m.name))
		tables_not_found(a, conn, rid, m.name);
	else if (bytes_is(m.verb, "ledger"))
		ledger_make(a, conn, rid);
	else if (bytes_is(m.verb, "create"))
		tables_create(a, conn, rid, m.body);
	else if (bytes_is(m.verb, "describe"))
		describe(a, conn, rid, m.name);
	else if (bytes_is(m.verb, "update"))
		tables_update(a, conn, rid, m.name, m.body);
	else if (bytes_is(m.verb, "delete"))
		delete_table(a, conn, rid, m.name, m.body);
	else if (bytes_is(m.verb, "split"))
		splits_request(a, conn, rid, &m);
	else if (bytes_is(m.verb, "archived"))
		archived(a, conn, rid, m.body.n > 0);
	else if (bytes_is(m.verb, "streams"))
		tables_stream_find(a, conn, rid, &m);
	else if (bytes_is(m.verb, "stream"))
		deleted_find(a, conn, rid, &m);
	else if (bytes_is(m.verb, "list"))
		list(a, conn, rid, m.name, m.limit);
	else
		reply_admin(a, conn, rid, RESULT_NOT_SUPPORTED, "unknown verb", BYTES_NONE, false);
}
