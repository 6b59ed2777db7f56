#include "push/census.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/mem.h"
#include "data/attr.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "folder/tables.h"
#include "format/predecessor.h"
#include "pitr/history.h"
#include "run/control_plane.h"

struct table_ids {
	uint64_t *v; /* ascending, once it is complete */
	size_t n;
};

static int add_id(void *arg, const char *name, uint64_t id)
{
	struct table_ids *ids = arg;

	(void)name;
	MEM_PUSH(ids->v, ids->n, id);
	return 0;
}

static bool has_id(const struct table_ids *ids, uint64_t id)
{
	return ids->n > 0 && bsearch(&id, ids->v, ids->n, sizeof *ids->v, mem_order_u64) != NULL;
}

static void sort_ids(struct table_ids *ids)
{
	if (ids->n > 0)
		qsort(ids->v, ids->n, sizeof *ids->v, mem_order_u64);
}

/* The lists leave out the tables that serve no clients, such as one that is DELETING.  So they prove no drop. */
static bool is_gone(struct archive *a, uint64_t id, struct archive *of, uint64_t archived)
{
	struct rows r = rows_begin(of, "t/%016" PRIx64 "/def/", archived);
	char *name = NULL;
	bool is;

	while (name == NULL && rows_previous(&r))
		if (rows_load_head(&r) == REPO_OK && attr_has(r.row.head, "TableName"))
			name = mem_fmt("%.*s", BYTES_ARG(attr_body(r.row.head, "TableName", ITEM_S)));
	rows_end(&r);
	is = name != NULL && control_plane_table(a, name, id) == CONTROL_PLANE_GONE;
	free(name);
	return is;
}

/* A recovered table may have no row, because only a predecessor has archived it. */
static bool is_inherited_and_gone(struct archive *a, uint64_t id)
{
	struct archive of = *a;
	uint64_t archived = id;

	return rows_get(a, NULL, COVERAGE_KEY, id) == DDB_EXIT_NEGATIVE &&
	       history_find(&of, &archived, UINT64_MAX) == 0 && is_gone(a, id, &of, archived);
}

/* The rows are read before the lists, so a table that is missing from these is not merely too new for them. */
int census_take(struct archive *a, struct census *out)
{
	struct table_ids all = { .n = 0 }, followed = { .n = 0 };
	struct predecessor_origin *origin = NULL;
	struct coverage *row;
	size_t n, origins = 0;
	int code = tables_list(a, &row, &n);

	*out = (struct census){ .n = 0 };
	if (code == 0 && !a->archives_all)
		code = predecessor_origins(a, &origin, &origins);
	if (code == 0 && n + origins > 0 && (code = control_plane_each(a, CONTROL_PLANE_ALL, add_id, &all)) == 0)
		code = control_plane_each(a, CONTROL_PLANE_FOLLOWED, add_id, &followed);
	sort_ids(&all);
	sort_ids(&followed);
	for (const struct coverage *c = row; c < row + n && code == 0; c++) {
		bool exists = has_id(&all, c->table);

		if (!exists && c->dropped == 0 && is_gone(a, c->table, a, c->table))
			MEM_PUSH(out->v, out->n, (struct census_table){ c->table, clock_wall_us() });
		else if ((c->followed && !has_id(&followed, c->table)) || (exists && c->dropped > 0))
			MEM_PUSH(out->v, out->n, (struct census_table){ c->table, exists ? 0 : c->dropped });
	}
	for (const struct predecessor_origin *o = origin; o < origin + origins && code == 0; o++)
		if (o->dropped == 0 && !has_id(&all, o->table) && is_inherited_and_gone(a, o->table))
			MEM_PUSH(out->v, out->n, (struct census_table){ o->table, clock_wall_us() });
	tables_free(row, n);
	free(origin);
	free(all.v);
	free(followed.v);
	return code;
}

/* The table existed at its restorable time, whatever this host's clock says.  The first finding has the best time. */
int census_enter(struct archive *a, void *arg)
{
	const struct census *census = arg;
	int code = 0;

	for (const struct census_table *t = census->v; t < census->v + census->n && code == 0; t++) {
		struct coverage row;

		code = tables_get(a, t->id, &row);
		row.followed = false;
		if (t->dropped == 0 || row.dropped == 0)
			row.dropped = t->dropped > 0 ? MAX(t->dropped, row.time + 1) : 0;
		if (code == 0 && rows_get(a, NULL, COVERAGE_KEY, t->id) == 0) /* prune may have removed it */
			code = tables_put(a, &row);
		if (code == 0 && t->dropped > 0)
			code = predecessor_drop_table(a, t->id, row.dropped);
		coverage_fini(&row);
	}
	return code;
}

int census_run(struct archive *a)
{
	struct census census = { .n = 0 };
	int code = folder_refresh(a);

	if (code == 0)
		code = census_take(a, &census);
	if (code == 0 && census.n > 0)
		code = folder_commit(a, census_enter, &census);
	free(census.v);
	return code;
}
