#include "tables/tables.h"

#include <stdlib.h>

#include "data/attr.h"
#include "data/namespace.h"
#include "env/reply.h"
#include "events/failures.h"
#include "events/troubles.h"
#include "global/overrides.h"
#include "global/rules.h"
#include "tables/deletion.h"
#include "tables/jobs.h"
#include "tables/tables_index.h"
#include "tables/tables_stream.h"

#define LIST_MAX 100

/* --- describe ----------------------------------------------------------------------------------------------------- */

static bool is_counted(struct bytes name)
{
	return bytes_is(name, TABLE_STATUS) || bytes_is(name, "ItemCount") || bytes_is(name, "TableSizeBytes");
}

void tables_describe(struct autoadmin *a, const struct autoadmin_table *t, enum table_status status,
                     struct item_build *b)
{
	struct item_iter it = item_iter(t->t.definition);
	uint64_t rows, bytes;
	struct bytes name;
	struct value v;

	state_count(a, t, &rows, &bytes);
	item_build_reset(b);
	item_build_item(b);
	while (item_next_pair(&it, &name, &v)) {
		if (is_counted(name) || tables_index_is_list(name))
			continue;
		item_build_name(b, name);
		item_build_raw(b, v.raw);
	}
	table_put_status(b, status);
	attr_put_u64(b, "ItemCount", rows);
	attr_put_u64(b, "TableSizeBytes", bytes);
	if (t->t.restoring)
		jobs_describe_fill(a, t, b);
	tables_index_describe(a, t, b);
	if (t->global != NULL)
		overrides_describe(b, t->t.definition, t->global);
	item_build_close(b);
}

enum table_status tables_status(const struct autoadmin_table *t)
{
	enum table_status of_members = t->global != NULL ? rules_status(t->global) : TABLE_ACTIVE;

	if (t->t.status == TABLE_DELETING)
		return TABLE_DELETING;
	if (!t->serving || t->t.restoring)
		return TABLE_CREATING;
	return of_members == TABLE_ACTIVE && state_indexes_changing(t) ? TABLE_UPDATING : of_members;
}

void tables_not_found(struct autoadmin *a, uint64_t conn, uint64_t rid, struct bytes name)
{
	const char *failure = failures_of(a, name);
	char *text = failure != NULL ? mem_str(failure)
	                             : mem_fmt("Requested resource not found: Table: %.*s not found", BYTES_ARG(name));

	reply_result(a, conn, rid, RESULT_NO_TABLE, text);
	free(text);
}

/* Clients wait for ACTIVE before they rely on a new stream.  But the table may be changed or deleted meanwhile. */
static enum table_status described_status(const struct autoadmin_table *t)
{
	enum table_status status = tables_status(t);

	return status == TABLE_ACTIVE && tables_stream_is_enabling(t->t.definition) ? TABLE_UPDATING : status;
}

void tables_describe_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	struct autoadmin_table *t = state_table(a, m->name);
	char *hold;

	if (t == NULL) {
		tables_not_found(a, conn, rid, m->name);
		return;
	}
	tables_describe(a, t, described_status(t), &a->build);
	hold = deletion_hold_on(a, t);
	reply_admin(a, conn, rid, RESULT_OK, hold, item_build_view(&a->build), hold != NULL);
	free(hold);
}

/* --- list --------------------------------------------------------------------------------------------------------- */

static int compare_names(const void *pa, const void *pb)
{
	const struct autoadmin_table *const *x = pa, *const *y = pb;

	return bytes_cmp((*x)->t.name, (*y)->t.name);
}

void tables_list_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	uint32_t limit = m->limit > 0 && m->limit < LIST_MAX ? m->limit : LIST_MAX;
	size_t n = HASH_COUNT(a->state->tables), i = 0, given = 0;
	struct autoadmin_table **v = mem_new(n * sizeof *v + 1);
	struct bytes ns = namespace_of(m->name);
	struct buf names = { 0 };

	for (struct autoadmin_table *t = a->state->tables; t != NULL; t = t->hh.next)
		if (!state_is_hidden(t->t.name) && namespace_has(ns, t->t.name))
			v[i++] = t;
	n = i;
	qsort(v, n, sizeof *v, compare_names);
	for (i = 0; i < n && given < limit; i++) {
		if (m->name.n > 0 && bytes_cmp(v[i]->t.name, m->name) <= 0)
			continue;
		buf_lenbytes(&names, namespace_within(ns, v[i]->t.name));
		given++;
	}
	reply_admin(a, conn, rid, RESULT_OK, NULL, buf_view(&names), i < n);
	buf_fini(&names);
	free(v);
}

/* --- for ddb-archive ---------------------------------------------------------------------------------------------- */

void tables_archived_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	bool all = m->body.n > 0;
	struct buf list = { 0 };

	a->state->archives_all |= bytes_is(m->body, ADMIN_FOLLOWS_ALL);
	for (const struct autoadmin_table *t = a->state->tables; t != NULL; t = t->hh.next) {
		const struct msg_listed_table one = { .restoring = t->t.restoring, .id = t->t.id, .name = t->t.name };
		bool wanted = t->t.restoring ? jobs_offer_fill(a, t, m->name) : state_is_archived(t, all);

		if (wanted && t->serving && !state_is_filling(t))
			msg_put_listed_table(&list, &one, MSG_VERSION);
	}
	if (list.n > REPLY_BYTES_MAX)
		troubles_set(
			a, TROUBLES_ARCHIVE, BYTES_LIT("list of tables"),
			BYTES_LIT("the names of the tables exceed 18 MiB in all, so ddb-archive and ddb-scrub cannot "
		                  "list them; delete tables, or use shorter names"));
	reply_ok(a, conn, rid, buf_view(&list));
	buf_fini(&list);
}

void tables_restored_from_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	const struct autoadmin_table *t = a->state->tables;
	struct bytes ns = namespace_of(m->name);
	struct value v;

	while (t != NULL && !(t->t.restoring && namespace_has(ns, t->t.name) &&
	                      item_get(t->t.definition, BYTES_LIT("Restore"), &v) &&
	                      item_get(v.body, BYTES_LIT("Backup"), &v) && bytes_eq(v.body, m->body)))
		t = t->hh.next;
	reply_ok(a, conn, rid, t != NULL ? namespace_within(ns, t->t.name) : BYTES_NONE);
}
