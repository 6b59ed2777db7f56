#include "verify/mend.h"

#include "base/clock.h"
#include "base/exit.h"
#include "base/fault.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "format/backup.h"
#include "format/findings.h"
#include "format/inventory.h"
#include "pitr/pitr.h"
#include "push/push.h"
#include "push/push_access.h"
#include "run/control_plane.h"
#include "verify/verify.h"

static bool awaits_snapshot(const struct coverage *c)
{
	return coverage_range_at(c, COVERAGE_DAMAGE, COVERAGE_OPEN - 1) != NULL && c->dropped == 0;
}

/* The final time afterwards makes the new snapshots restorable at once. */
static int take_snapshots(struct archive *a, const struct inventory *i)
{
	const struct coverage *c = &i->coverage;
	struct push p = { .chain = NULL };
	uint64_t time = 0;
	int code = push_begin(a, i->name, &p);

	for (size_t k = 0; code == 0 && k < p.location.parts; k++)
		for (const struct coverage_range *r = c->range; r < c->range + c->ranges; r++)
			p.chain[k].due |= r->kind == COVERAGE_DAMAGE && r->to == COVERAGE_OPEN &&
			                  r->group == p.chain[k].group;
	fault_hit("mend.snapshot");
	if (code == 0)
		code = push_run(a, &p);
	if (code == 0)
		code = push_finalize(a, &p, &time);
	push_end(&p);
	return code;
}

/* New snapshots can repair only a table that still exists. */
static int check_repairable(struct archive *a, struct inventory *i, bool *is_repairable)
{
	enum control_plane_presence there = awaits_snapshot(&i->coverage) ? control_plane_archived(a, i)
	                                                                  : CONTROL_PLANE_GONE;

	*is_repairable = there == CONTROL_PLANE_PRESENT;
	if (there == CONTROL_PLANE_UNKNOWN)
		return archive_error(a, DDB_EXIT_UNAVAILABLE,
		                     "table %s: a new snapshot needs the cluster, which does not respond", i->name);
	return 0;
}

/* The caller holds push_lock.  The table is read only now, because the previous holder may have repaired it. */
static int mend_locked(struct archive *a, uint64_t table)
{
	bool is_repairable = false;
	struct inventory i;
	int code = inventory_open(a, table, &i);

	if (code == 0)
		code = check_repairable(a, &i, &is_repairable);
	if (is_repairable && (code = take_snapshots(a, &i)) == 0)
		code = verify_folder(a, &(struct verify){ .table = table, .is_silent = true });
	inventory_fini(&i);
	return code;
}

struct mending {
	struct archive *a;
	int code; /* the first failure */
};

static int mend_one(void *arg, struct inventory *i)
{
	struct mending *m = arg;
	bool is_repairable;
	int code = check_repairable(m->a, i, &is_repairable);

	if (is_repairable) {
		int lock = push_lock(m->a, i->name);

		code = mend_locked(m->a, i->table);
		push_unlock(lock);
	}
	m->code = m->code != 0 ? m->code : code;
	return 0;
}

static int mend_access(struct archive *a)
{
	struct finding f;
	int code = findings_get(a, a->id, FINDINGS_OTHER, &f);

	if (code == 0 && f.objects > 0 && (code = push_access_once(a)) == 0)
		code = verify_folder(a, &(struct verify){ .is_silent = true });
	findings_fini(&f);
	return code;
}

int mend_tables(struct archive *a, char *const *names, size_t n)
{
	struct mending m = { a, n == 0 ? mend_access(a) : 0 };
	int code = inventory_each(a, names, n, mend_one, &m);

	return code != 0 ? code : m.code;
}

/* --- reading as a restore does ------------------------------------------------------------------------------------ */

struct reading {
	struct pitr pitr;
	uint64_t time;
	uint64_t until_ms; /* the deadline, or 0 */
};

static int discard_item(void *arg, struct bytes item)
{
	const struct reading *r = arg;

	(void)item;
	return r->until_ms > 0 && clock_ms() > r->until_ms ? DDB_EXIT_INCOMPLETE : 0;
}

static int read_partition(struct archive *a, size_t i, void *arg)
{
	struct reading *r = arg;

	return pitr_items(a, &r->pitr, i, r->time, discard_item, r);
}

static int read_table(struct archive *a, uint64_t table, uint64_t time, uint64_t read_ms, bool *is_lost)
{
	struct reading r = { .time = time, .until_ms = read_ms > 0 ? clock_ms() + read_ms : 0 };
	int code = pitr_table(a, table, &r.pitr);

	if (code == DDB_EXIT_NEGATIVE)
		archive_error(a, code, "table %" PRIu64 ": its definition in the archive is damaged or missing", table);
	if (code == 0)
		code = pitr_each_partition(a, &r.pitr, read_partition, &r);
	pitr_fini(&r.pitr);
	*is_lost = code == DDB_EXIT_NEGATIVE || code == DDB_EXIT_WINDOW || code == DDB_EXIT_IO;
	return code == DDB_EXIT_INCOMPLETE ? 0 : code;
}

int mend_read(struct archive *a, uint64_t table, uint64_t time, uint64_t read_ms, bool *is_lost)
{
	int code = read_table(a, table, time, read_ms, is_lost);

	if (!*is_lost)
		return code;
	*is_lost = false;
	code = verify_restore(a, table, time);
	if (code == 0)
		code = mend_locked(a, table);
	return code == 0 ? read_table(a, table, time, read_ms, is_lost) : code;
}

/* A mark stems from an earlier attempt, unless the backup is finished already. */
static int enter_backup(struct archive *a, void *arg)
{
	const struct mend_backup *b = arg;
	uint64_t findings;
	int code = rows_get(a, NULL, "%s/" RECORDS_DONE, b->r->dir);

	if (code != DDB_EXIT_NEGATIVE || (code = findings_hash(a, &findings)) != 0)
		return code;
	code = findings == b->findings ? backup_enter(a, b->r, b->time, b->finished, true) : MEND_READ_AGAIN;
	return code == 0 ? backup_unmark_lost(a, b->r->id) : code;
}

int mend_finish_backup(struct mend_backup *b)
{
	return folder_commit(b->r->a, enter_backup, b);
}
