#include "prune/prune.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "cli/report.h"
#include "data/attr.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "folder/tables.h"
#include "format/backup.h"
#include "format/object.h"
#include "keys/key_retire.h"
#include "prune/prune_apply.h"
#include "prune/prune_plan.h"
#include "prune/steady_file.h"
#include "run/control_plane.h"
#include "timeline/review.h"
#include "timeline/succession.h"

#define BULK_DAYS 90 /* for which the record of a bulk put is kept after its end */
#define HOUR_MS 3600000u

/* --- the folders -------------------------------------------------------------------------------------------------- */

static int find_folders(struct prune *p, struct archive *own)
{
	struct predecessor_walk w = predecessor_walk_begin(own);

	MEM_PUSH(p->folder, p->folders, *own);
	if (w.code == 0 && w.n > 0)
		w.code = predecessor_origins(own, &p->origin, &p->origins);
	while (predecessor_walk_next(&w)) {
		enum succession_state state;

		w.code = succession_state(own, w.view.id, &state);
		if (w.code == 0 && state == SUCCESSION_INHERITED)
			log_warn("prune: the archive of cluster %s is read-only for this cluster; if that cluster is "
			         "gone for good, run: ddb-archive take-over --cluster %s",
			         w.view.id, w.view.id);
		if (w.code != 0 || state != SUCCESSION_TAKEN)
			continue;
		MEM_PUSH(p->folder, p->folders, w.view);
		w.code = predecessor_origins(&w.view, &p->origin, &p->origins);
	}
	if (w.code == 0 && w.n > 0 && !p->o.dry_run)
		review_publish(own, true); /* an earlier version has left no note */
	return predecessor_walk_end(&w);
}

/* A name that matches no table is an error, so named tables are pruned only in this cluster's own folder. */
static int each_folder(struct prune *p, int (*each)(struct prune *p, struct archive *a))
{
	int code = 0;

	for (size_t k = 0; k < (p->names > 0 ? 1 : p->folders) && code == 0; k++)
		code = each(p, &p->folder[k]);
	return code;
}

/* --- records ------------------------------------------------------------------------------------------------------ */

static int expire_records(struct archive *a, void *arg)
{
	const struct prune *p = arg;
	struct records backups, bulk = { .n = 0 };
	int code = backup_list(a, &backups);

	for (size_t k = 0; k < backups.n && code == 0; k++)
		if (bytes_is(object_bytes(backups.v[k].item, "Type"), "SYSTEM") &&
		    backup_made_ms(&backups, k, p->now / 1000) * 1000 + PRUNE_APPLY_DAYS * PRUNE_PLAN_DAY_US <
		            p->present)
			code = backup_delete(a, backups.v[k].id);
	if (code == 0 && p->names == 0 && !predecessor_is_view(a))
		code = records_read(a, JOB_STATE_BULK, NULL, &bulk);
	for (size_t k = 0; k < bulk.n && code == 0; k++) {
		uint64_t ended = attr_number(bulk.v[k].item, "Ended") * 1000;

		if (ended > 0 && ended + BULK_DAYS * PRUNE_PLAN_DAY_US < p->present)
			code = job_state_purge(a, JOB_STATE_BULK, bulk.v[k].id);
	}
	records_fini(&backups);
	records_fini(&bulk);
	return code;
}

static int prune_folder(struct prune *p, struct archive *a)
{
	int code = p->o.dry_run ? 0 : folder_commit(a, expire_records, p);

	return code == 0 ? prune_apply(p, a) : code;
}

static int retire_keys(struct prune *p, struct archive *a)
{
	(void)p;
	return key_retire_run(a);
}

/* --- the size limit ----------------------------------------------------------------------------------------------- */

static int measure(struct prune *p, uint64_t *bytes)
{
	int code = 0;

	*bytes = 0;
	for (size_t k = 0; k < p->folders && code == 0; k++) {
		struct rows all = rows_begin(&p->folder[k], "t/");

		while (rows_next(&all))
			*bytes += all.row.bytes;
		code = rows_end(&all);
	}
	return code;
}

/*
 * Halve the retention period until the archive has at most `most` bytes.  This may advance the present, but expires no
 * backup.
 */
static int shrink(struct prune *p, uint64_t most)
{
	uint64_t longest = PRUNE_APPLY_DAYS * PRUNE_PLAN_DAY_US / 1000, bytes = 0;
	uint64_t within = p->o.within_ms > 0 ? MIN(p->o.within_ms, longest) : longest;
	int code = measure(p, &bytes);
	bool was_too_large = bytes > most;

	while (code == 0 && bytes > most && (within > HOUR_MS || p->leap > 0)) {
		if (within <= HOUR_MS) { /* the size limit holds after a downtime too */
			uint64_t step = p->leap > HOUR_MS * UINT64_C(1000) ? p->leap / 2 : p->leap;

			p->present += step;
			p->leap -= step;
		}
		within = MAX(within / 2, MIN(within, HOUR_MS));
		p->o.within_ms = within;
		p->mode = SWEEP_NOW;
		p->erase.stayed = p->erase.stayed_bytes = 0; /* each sweep counts them again */
		code = each_folder(p, prune_apply);
		if (code == 0)
			code = measure(p, &bytes);
	}
	if (code == 0 && was_too_large && bytes <= most)
		log_warn("tables can be restored to the last %.1f days only: the archive's size is limited to %" PRIu64
		         " MB",
		         (double)within / 86400000, most >> 20);
	else if (code == 0 && bytes > most)
		log_warn("the archive takes %" PRIu64 " MB, over the limit of %" PRIu64
		         " MB: backups and the last hour are always kept",
		         bytes >> 20, most >> 20);
	return code;
}

/* --- the clock ---------------------------------------------------------------------------------------------------- */

/*
 * A clock that is weeks ahead would expire everything.  In a running cluster, restorable times show the nodes' time.
 * If all clocks are ahead, only prune's own clock shows it.
 */
static int find_present(struct prune *p, struct archive *a)
{
	uint64_t steady = steady_file_advance(a, p->now, &p->o), end = 0;
	struct coverage *all;
	size_t n;
	int code = tables_list(a, &all, &n);

	for (size_t i = 0; i < n; i++)
		end = MAX(end, all[i].followed ? all[i].time : 0);
	tables_free(all, n);
	p->present = end > 0 && end + PRUNE_PLAN_DAY_US < p->now && control_plane_is_up(a) ? end : p->now;
	if (p->present < p->now)
		log_warn("prune: the archive ends %" PRIu64 " days before this host's clock, so retention is measured "
		         "from its end; check the clock, and `ddb-archive status`",
		         (p->now - end) / PRUNE_PLAN_DAY_US);
	p->leap = p->present - MIN(p->present, steady);
	p->present -= p->leap;
	if (p->leap > PRUNE_PLAN_DAY_US)
		log_warn("prune: the clock has jumped %.0f days ahead, or the host was off; retention ignores those "
		         "days for now; if the clock is right, run `ddb-archive prune --trust-clock`",
		         (double)p->leap / PRUNE_PLAN_DAY_US);
	return code;
}

/* --- a run -------------------------------------------------------------------------------------------------------- */

static int prune_all(struct prune *p)
{
	const struct prune_options *o = &p->o;
	int code = o->dry_run ? 0 : succession_erase_hidden(p->folder);

	if (code == 0 && !o->dry_run && o->delete_backup != NULL)
		code = backup_delete(p->folder, o->delete_backup);
	if (code == 0)
		code = each_folder(p, prune_folder);
	if (code == 0 && !o->dry_run && o->max_bytes > 0)
		code = shrink(p, o->max_bytes);
	if (code == 0 && !o->dry_run && p->names == 0)
		code = each_folder(p, retire_keys);
	return code;
}

static int sweep_only(struct prune *p, struct archive *a)
{
	int code = sweep_folder(a, &p->erase, p->mode, p->now);

	row_list_fini(&p->erase.done);
	return code;
}

/* The storage has rejected a commit.  Delete what `frees` finds without one, and try again. */
static int make_room(struct prune *p, int (*frees)(struct prune *p, struct archive *a))
{
	int code;

	p->mode = SWEEP_FULL;
	code = each_folder(p, frees);
	p->mode = SWEEP_NOW;
	if (code == 0)
		code = folder_commit(p->folder, NULL, NULL);
	return code == 0 ? prune_all(p) : code;
}

/* The agent's run does not fail for a key that may not delete, because that is a valid way to run an archive. */
static int report_leftovers(const struct prune *p, struct archive *a)
{
	struct buf what = { 0 };
	const char *why;
	int code = 0;

	if (repo_kept(a->repo, &why) > 0)
		log_warn("prune: the bucket keeps the versions of deleted objects (%s); expire those with a lifecycle "
		         "rule, or grant ddb s3:ListBucketVersions and s3:DeleteObjectVersion",
		         why);
	buf_fmt(&what, "%" PRIu64 " objects with ", p->erase.stayed);
	report_bytes(&what, p->erase.stayed_bytes);
	if (p->erase.rejection[0] != '\0') {
		log_warn("prune: %.*s are not needed, but cannot be deleted (%s); run `ddb-archive prune` with "
		         "credentials that are allowed to delete",
		         BYTES_ARG(what), p->erase.rejection);
		code = p->o.is_routine ? 0 : DDB_EXIT_REFUSED;
	} else if (p->erase.stayed > 0) {
		log_warn("prune: %.*s are still to be deleted; the next run continues", BYTES_ARG(what));
		code = DDB_EXIT_INCOMPLETE;
	}
	buf_fini(&what);
	return code;
}

static int find_backup(struct archive *a, const char **id)
{
	const char *arn = *id;

	*id = file_name_of(arn);
	if (job_state_is_id(*id) && job_state_exists(a, BACKUP_KIND, *id))
		return 0;
	return archive_error(a, DDB_EXIT_NEGATIVE, "this cluster has made no backup %s; see `ddb backup --list`", arn);
}

int prune_run(struct archive *a, struct cron *cron, const struct prune_options *o, char *const *names, size_t n)
{
	struct prune p = { *o,
		           names,
		           n,
		           .now = clock_wall_us(),
		           .mode = o->is_routine ? SWEEP_ROUTINE : SWEEP_NOW,
		           .erase = { cron, .left = o->max_delete } };
	int code = find_present(&p, a), left;

	if (code == 0 && o->delete_backup != NULL)
		code = find_backup(a, &p.o.delete_backup);
	if (code == 0)
		code = find_folders(&p, a);
	if (code == 0) {
		code = folder_is_full(a) ? DDB_EXIT_IO : prune_all(&p);
		if (folder_is_full(a))
			code = make_room(&p, sweep_only);
		if (folder_is_full(a))
			code = make_room(&p, prune_apply);
		if (folder_is_full(a))
			log_err("prune: the repository is still full, so the manifest may still list deleted objects; "
			        "raise the repository's quota, shorten --keep-within or add --delete-backup, and run "
			        "prune again");
	}
	left = report_leftovers(&p, a);
	free(p.folder);
	free(p.origin);
	return code != 0 ? code : left != 0 ? left : p.skipped;
}
