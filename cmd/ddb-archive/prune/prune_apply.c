/*
 * Each table is planned twice.  The survey plans it on the manifest at hand, and does all that takes time: it reads the
 * snapshots that are to become the oldest, and merges.  Then one edit plans the tables again, on the newest manifest,
 * and only that plan is carried out.  So a backup that is requested in between loses nothing.
 */
#include "prune/prune_apply.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "cli/report.h"
#include "data/attr.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "folder/tables.h"
#include "folder/upload.h"
#include "format/backup.h"
#include "prune/merge.h"
#include "prune/prune_plan.h"
#include "run/control_plane.h"

#define TABLE_DIR "t/%016" PRIx64 "/"

struct surveyed { /* a table */
	uint64_t table;
	char *name;
	uint64_t limit, base_slots; /* these three as in its plan */
	bool expired;
	bool has_work;
};

struct pruning { /* of one folder */
	struct prune *p;
	struct records backups;
	bool is_legacy;
	pthread_mutex_t lock; /* guards what follows */
	struct surveyed *v;
	size_t n;
	struct row_list objects; /* of the rows to remove, by their names */
};

static int read_folder(struct archive *a, struct pruning *f)
{
	struct folder_info info;
	int code = folder_info(a, &info);

	f->is_legacy = info.is_legacy;
	row_list_fini(&f->objects);
	records_fini(&f->backups);
	if (code == 0)
		code = backup_list(a, &f->backups);
	if (f->p->o.delete_backup != NULL && !predecessor_is_view(a))
		records_remove(&f->backups, NULL, f->p->o.delete_backup);
	return code;
}

static void add_objects(struct pruning *f, const struct row_list *rows)
{
	for (size_t k = 0; k < rows->n; k++) {
		struct manifest_row row = row_list_at(rows, k);

		row.key = row.object;
		if (row.object != NULL)
			row_list_put(&f->objects, &row);
	}
}

/* Of an expired table only the rows for its backups stay, and it offers no times. */
static bool has_work(const struct prune_plan *plan)
{
	return plan->rows.n > 0 || (plan->expired && (!plan->has_backups || plan->i->coverage.floor > 0));
}

/* --- the survey --------------------------------------------------------------------------------------------------- */

static uint64_t limit_of(const struct prune *p, const struct inventory *i)
{
	uint64_t within = p->o.within_ms * 1000;
	struct value v;

	if (within == 0 && i->definition.n > 0 && item_get(i->definition, BYTES_LIT("Recovery"), &v) && v.tag == ITEM_M)
		within = attr_number(v.body, "Days") * PRUNE_PLAN_DAY_US;
	return p->present - MIN(p->present, within > 0 ? within : PRUNE_APPLY_DAYS * PRUNE_PLAN_DAY_US);
}

/*
 * Format 1 does not record a drop, so the catalogue is asked.  A predecessor's table that was not dropped, and that no
 * cluster has recovered, may be the only copy.  Its last state stays.
 */
static bool has_expired(const struct prune *p, struct archive *a, struct inventory *i, uint64_t limit)
{
	const struct coverage *c = &i->coverage;

	if (c->dropped > 0) /* one that has expired under a shorter period has no floor */
		return MAX(c->dropped, c->time) < limit || c->floor == 0;
	if ((c->time > 0 ? c->time : inventory_created(i)) >= limit)
		return false;
	if (!predecessor_is_view(a))
		return control_plane_archived(a, i) == CONTROL_PLANE_GONE;
	for (size_t k = 0; k < p->origins; k++)
		if (p->origin[k].from == i->table && strcmp(p->origin[k].id, a->id) == 0)
			return true;
	return false;
}

static bool loses_rows(const struct prune_plan *plan, const struct inventory_group *g)
{
	char *dir = mem_fmt(TABLE_DIR "g/%016" PRIx64 "/", plan->i->table, g->group);
	bool loses = row_list_seek(&plan->rows, dir) < row_list_seek_past(&plan->rows, dir);

	free(dir);
	return loses;
}

/*
 * Older rows may go only if this snapshot is intact.  One with a missing part does not count, so the limit is lowered.
 */
static int check_snapshot(const struct prune_plan *plan, const struct inventory_snapshot *s, uint64_t *limit)
{
	enum repo_result r = REPO_OK;
	struct buf raw = { 0 };
	const char *name = NULL;

	for (size_t k = 0; s != NULL && k < s->parts && r == REPO_OK; k++) {
		name = s->part[k].row.object;
		r = upload_get(plan->a, &s->part[k].row, &raw);
	}
	buf_fini(&raw);
	if (r == REPO_DAMAGED || r == REPO_COLD)
		return archive_error(plan->a, DDB_EXIT_NEGATIVE,
		                     "prune: table %s: nothing is deleted, because %s/%s is %s", plan->i->name,
		                     plan->a->id, name, r == REPO_COLD ? "in a cold storage class" : "damaged");
	if (r != REPO_ABSENT)
		return r == REPO_OK ? 0 : archive_failed(plan->a, name, r);
	log_warn("prune: table %s: %s/%s is missing, so the previous snapshot stays; run `ddb-archive mend`",
	         plan->i->name, plan->a->id, name);
	*limit = MIN(*limit, s->time - 1);
	return 0;
}

static int make_checked_plan(const struct prune *p, struct prune_plan *plan)
{
	for (;;) {
		int code = prune_plan_make(plan);
		uint64_t limit = plan->limit;

		for (size_t g = 0; g < plan->i->groups && code == 0 && !plan->expired && !p->o.dry_run; g++)
			if (loses_rows(plan, &plan->i->group[g]))
				code = check_snapshot(plan, inventory_snapshot_at(&plan->i->group[g], plan->limit),
				                      &limit);
		if (code != 0 || limit == plan->limit)
			return code;
		prune_plan_fini(plan);
		plan->limit = limit;
	}
}

/* A merge needs space, so its failure must not keep retention from freeing some. */
static void merge_unexpired(struct prune *p, const struct prune_plan *plan)
{
	int code = merge_table(plan->a, p->erase.cron, plan->i, &plan->rows);

	if (code == 0)
		return;
	log_warn("prune: table %s: not all small segments are merged; the next run continues", plan->i->name);
	p->skipped = code;
}

static int survey_table(struct archive *a, void *arg, struct inventory *i)
{
	struct pruning *f = arg;
	struct prune *p = f->p;
	uint64_t limit = limit_of(p, i);
	struct prune_plan plan = { a, i, &f->backups, limit, has_expired(p, a, i, limit), .is_legacy = f->is_legacy };
	int code = make_checked_plan(p, &plan);

	if (code == 0) {
		pthread_mutex_lock(&f->lock);
		MEM_PUSH(f->v, f->n,
		         (struct surveyed){ i->table, mem_str(i->name), plan.limit, plan.base_slots, plan.expired,
		                            has_work(&plan) });
		add_objects(f, &plan.rows);
		/* In format 1 a row goes with its object.  One must be left, or no later run would raise the floor. */
		if (f->is_legacy && p->mode == SWEEP_FULL && plan.rows.n > 0)
			row_list_remove(&f->objects, row_list_at(&plan.rows, plan.rows.n - 1).object);
		pthread_mutex_unlock(&f->lock);
	}
	if (code == 0 && !f->is_legacy && !p->o.dry_run && p->mode != SWEEP_FULL && !predecessor_is_view(a))
		merge_unexpired(p, &plan);
	prune_plan_fini(&plan);
	if (code != DDB_EXIT_NEGATIVE)
		return code;
	p->skipped = code;
	return 0; /* the other tables are still pruned */
}

/* --- the edit ----------------------------------------------------------------------------------------------------- */

/* In format 1 the row `pruned` says that a table has expired, and an earlier version needs its times. */
static int update_coverage(struct archive *a, const struct prune_plan *plan, uint64_t now)
{
	struct coverage c;
	int code = tables_get(a, plan->i->table, &c);

	if (plan->expired) {
		c.ranges = c.intents = 0;
		c.followed = false;
		if (c.dropped == 0 && !predecessor_is_view(a)) /* a kit that cannot open the successor recovers it */
			c.dropped = now;
	}
	if (plan->expired && !plan->is_legacy)
		c.floor = c.time = c.slots = 0;
	else if (c.floor > 0)
		coverage_raise_floor(&c, plan->floor);
	if (code == 0)
		code = tables_put(a, &c);
	coverage_fini(&c);
	return code;
}

/* In format 1 a table is found by its small objects, so they stay until its data objects are gone. */
static int carry_out(struct archive *a, struct pruning *f, const struct prune_plan *plan)
{
	uint64_t table = plan->i->table;
	int code = 0;

	add_objects(f, &plan->rows);
	for (size_t k = 0; k < plan->rows.n && code == 0; k++) {
		struct manifest_row row = row_list_at(&plan->rows, k);

		code = f->is_legacy ? rows_delete(a, "%s", row.key) : sweep_expire(a, &row, f->p->now, false);
	}
	if (code == 0 && plan->expired && !plan->has_backups && (!f->is_legacy || plan->rows.n == 0))
		return (code = rows_delete_all(a, TABLE_DIR, table)) != 0 ? code : tables_delete(a, table);
	if (code == 0 && f->is_legacy)
		code = legacy_pruned_put(a, table, f->p->now, plan->kept, plan->kepts);
	return code == 0 ? update_coverage(a, plan, f->p->now) : code;
}

/* If the period begins with other snapshots than in the survey, they are unchecked, and the table has to wait. */
static int edit_table(struct archive *a, struct pruning *f, const struct surveyed *t)
{
	struct inventory i;
	struct prune_plan plan = { a, &i, &f->backups, t->limit, t->expired, .is_legacy = f->is_legacy };
	int code = inventory_read(a, t->table, &i);

	if (code == 0)
		code = prune_plan_make(&plan);
	if (code == 0 && plan.base_slots == t->base_slots && has_work(&plan))
		code = carry_out(a, f, &plan);
	prune_plan_fini(&plan);
	inventory_fini(&i);
	return code;
}

static int edit_tables(struct archive *a, void *arg)
{
	struct pruning *f = arg;
	int code = read_folder(a, f);

	for (size_t k = 0; k < f->n && code == 0; k++)
		if (f->v[k].has_work)
			code = edit_table(a, f, &f->v[k]);
	return code;
}

/* In format 1 the objects are deleted at once, and a second commit removes the tables that have none left. */
static int commit_and_delete(struct archive *a, struct pruning *f)
{
	int code = folder_commit(a, edit_tables, f);

	if (code == 0 && f->is_legacy && f->objects.n > 0) {
		code = erase_objects(a, &f->p->erase, &f->objects);
		if (code == 0 && f->p->erase.stayed == 0)
			code = folder_commit(a, edit_tables, f);
	}
	return code == 0 ? sweep_folder(a, &f->p->erase, f->p->mode, f->p->now) : code;
}

/* --- a folder ----------------------------------------------------------------------------------------------------- */

/* frees: false if the bucket keeps the versions of the objects. */
static void print_table(const struct archive *a, const struct surveyed *t, const struct row_list *objects, bool is_dry,
                        bool frees, struct buf *out)
{
	char *dir = mem_fmt(TABLE_DIR, t->table);
	uint64_t count = 0, bytes = 0;

	for (size_t k = row_list_seek(objects, dir); k < row_list_seek_past(objects, dir); k++) {
		struct manifest_row object = row_list_at(objects, k);

		if (is_dry)
			buf_fmt(out, "%s/%s\n", a->id, object.key);
		count += !sweep_is_merged(&object);
		bytes += frees && !sweep_is_merged(&object) ? object.bytes : 0;
	}
	if (count > 0) {
		buf_fmt(out, "%s: %" PRIu64 " objects %s, ", t->name, count, is_dry ? "would be deleted" : "deleted");
		report_bytes(out, bytes);
		buf_str(out, is_dry ? " would be free\n" : " freed\n");
	}
	free(dir);
}

int prune_apply(struct prune *p, struct archive *a)
{
	struct pruning f = { p, .lock = PTHREAD_MUTEX_INITIALIZER };
	uint64_t kept = repo_kept(a->repo, NULL);
	struct buf text = { 0 };
	int code = read_folder(a, &f), printed;

	if (code == 0)
		code = inventory_visit(a, p->name, p->names, survey_table, &f);
	if (code == 0 && !p->o.dry_run)
		code = p->mode == SWEEP_FULL ? erase_objects(a, &p->erase, &f.objects) : commit_and_delete(a, &f);
	for (size_t k = 0; k < f.n; k++) {
		print_table(a, &f.v[k], p->o.dry_run ? &f.objects : &p->erase.done, p->o.dry_run,
		            repo_kept(a->repo, NULL) == kept, &text);
		free(f.v[k].name);
	}
	printed = p->o.quiet ? 0 : out_write(buf_view(&text));
	row_list_fini(&p->erase.done);
	row_list_fini(&f.objects);
	records_fini(&f.backups);
	buf_fini(&text);
	free(f.v);
	return code != 0 ? code : printed;
}
