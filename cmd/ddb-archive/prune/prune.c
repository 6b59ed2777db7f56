#include "prune/prune.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/attr.h"
#include "data/table.h"
#include "format/access_object.h"
#include "format/backup.h"
#include "format/inventory.h"
#include "format/object.h"
#include "format/predecessor.h"
#include "format/restorable_time.h"
#include "format/retention.h"
#include "prune/merge.h"
#include "prune/prune_apply.h"
#include "prune/purge.h"
#include "prune/steady_file.h"
#include "run/control_plane.h"
#include "run/memo.h"
#include "timeline/review.h"
#include "timeline/succession.h"

#define BULK_DAYS 90 /* for which the record of a bulk put is kept after its end */
#define HOUR_MS 3600000u
#define RETENTION_DAYS 35 /* of system backups, and of tables that set no period */

struct prune {
	struct archive *a;           /* the one that is being pruned: the own one, or one of `older` */
	struct archive *own, *older; /* older: views of the predecessors that no longer write */
	size_t olders;
	struct predecessor_origin *origin; /* of the tables of all these */
	size_t origins;
	struct erase erase;
	struct memo *idle; /* the tables in which a run has found nothing to do */
	uint64_t now;
	uint64_t present;   /* retention counts back from here: now, unless this host's clock is suspect */
	uint64_t leap;      /* of the clocks, which present leaves out */
	uint64_t within_ms; /* retention period; 0: each table's own */
	bool dry, quiet;
	bool shrinks;         /* for the size limit, which may advance `present`, but takes no backup */
	_Atomic bool refused; /* a table was skipped because one of its objects is damaged */

	/* Of the archive that is being pruned: */
	bool merges;
	struct records backups;
	uint64_t *unpurged; /* the tables that have versions of deleted objects */
	size_t unpurged_n;
	_Atomic uint64_t bytes; /* of the tables that have been measured */
};

/* --- a table ------------------------------------------------------------------------------------------------------ */

/* The table's retention period in microseconds.  Sets its creation time, and whether its recovery is on. */
static uint64_t retention_us(const struct prune *p, const struct inventory *i, uint64_t *created, bool *recovery)
{
	uint64_t days = RETENTION_DAYS;
	struct value v;
	struct table t;

	*created = UINT64_MAX;
	*recovery = false;
	if (table_init(&t, i->definition)) {
		*created = t.created_ms * 1000;
		*recovery = t.recovery;
		if (item_get(i->definition, BYTES_LIT("Recovery"), &v) && v.tag == ITEM_M &&
		    attr_number(v.body, "Days") > 0)
			days = attr_number(v.body, "Days");
		table_fini(&t);
	}
	return p->within_ms > 0 ? p->within_ms * 1000 : days * PRUNE_PLAN_DAY_US;
}

/* A predecessor's table that no cluster has recovered may be the only copy, so its last state stays. */
static bool is_gone(const struct prune *p, struct archive *a, const struct inventory *i)
{
	if (p->a == p->own)
		return control_plane_table(a, i->name, i->table) == CONTROL_PLANE_GONE;
	for (size_t k = 0; k < p->origins; k++)
		if (p->origin[k].from == i->table && strcmp(p->origin[k].id, p->a->id) == 0)
			return true;
	return false;
}

static bool is_unpurged(const struct prune *p, uint64_t table)
{
	for (size_t k = 0; k < p->unpurged_n; k++)
		if (p->unpurged[k] == table)
			return true;
	return false;
}

/* All but the time that decides what becomes of the table. */
static uint64_t idle_key(const struct prune *p, const struct inventory *i)
{
	uint64_t key = memo_mix(memo_mix(i->fingerprint, p->within_ms), p->merges);
	struct retention_backup *backup;
	size_t n;

	key = memo_mix(key, retention_backups(&p->backups, i->table, &backup, &n) != 0);
	for (size_t k = 0; k < n; k++)
		key = memo_mix(key, backup[k].time);
	free(backup);
	return key;
}

static bool is_idle(void *arg, const struct inventory *i)
{
	const struct prune *p = arg;

	return !is_unpurged(p, i->table) && memo_has(p->idle, idle_key(p, i), p->present);
}

/* end: of the table's archive.  Once the limit has passed it, the table expires as soon as it is gone. */
static void remember_idle(const struct prune *p, const struct prune_plan *plan, uint64_t end)
{
	uint64_t lasts = MIN(prune_plan_lasts(plan), RETENTION_DAYS * PRUNE_PLAN_DAY_US);

	if (!plan->expired)
		lasts = MIN(lasts, end - MIN(end, plan->limit));
	memo_add(p->idle, idle_key(p, plan->i), p->present + lasts);
}

static int carry_out(struct prune *p, struct prune_plan *plan)
{
	int code;

	if (p->dry)
		return plan->names > 0 && !p->quiet ? prune_apply_dry(plan) : 0;
	code = plan->names > 0 ? prune_apply(plan, &p->erase, p->quiet) : 0;
	if (code != 0 || !p->merges)
		return code;
	code = merge_table(plan->a, &p->erase, plan->i, &plan->keep);
	if (code == DDB_EXIT_INCOMPLETE)
		log_warn("prune: table %s: not all small segments are merged; the next run continues", plan->i->name);
	return code;
}

static int prune_table(struct archive *a, void *arg, struct inventory *i)
{
	struct prune *p = arg;
	bool recovery;
	uint64_t created, within = retention_us(p, i, &created, &recovery);
	uint64_t limit = p->present > within ? p->present - within : 0;
	uint64_t end = i->restorable_time > 0 ? i->restorable_time : created;
	struct prune_plan plan = {
		.a = a,
		.i = i,
		.now = p->now,
		.present = p->present,
		.limit = limit,
		.expired = end < limit && is_gone(p, a, i),
		.followed = recovery,
		.check = !p->dry,
	};
	int code = retention_backups(&p->backups, i->table, &plan.backup, &plan.backups);

	if (code == 0 && is_unpurged(p, i->table))
		code = purge_table(a, &p->erase, i);
	if (code == 0)
		code = prune_plan_make(&plan);
	if (code == 0)
		code = carry_out(p, &plan);
	if (code == 0 && plan.names == 0 && !p->dry)
		remember_idle(p, &plan, end);
	prune_plan_fini(&plan);
	if (code != DDB_EXIT_NEGATIVE)
		return code;
	p->refused = true;
	return 0; /* the other tables are still pruned */
}

/* --- the archives ------------------------------------------------------------------------------------------------- */

/* The system backup of a dropped table expires after 35 days.  Returns whether one has. */
static bool expire_system_backups(const struct prune *p)
{
	const struct records *all = &p->backups;
	bool any = false;

	for (size_t k = 0; k < all->n; k++)
		if (all->v[k].code == 0 && bytes_is(object_bytes(all->v[k].item, "Type"), "SYSTEM") &&
		    backup_made_ms(all, k, p->now / 1000) * 1000 + RETENTION_DAYS * PRUNE_PLAN_DAY_US < p->present)
			any |= backup_delete(p->a, all->v[k].id) == 0;
	return any;
}

static int prune_archive(struct prune *p, char *const *names, size_t n)
{
	int code = backup_list(p->a, &p->backups);

	p->merges = p->a == p->own && !p->dry && archive_has_level(p->a);
	p->unpurged = NULL;
	p->unpurged_n = 0;
	if (code == 0 && !p->dry && !p->shrinks && expire_system_backups(p)) {
		records_fini(&p->backups);
		code = backup_list(p->a, &p->backups);
	}
	if (code == 0 && !p->dry)
		code = purge_find_tables(p->a, &p->unpurged, &p->unpurged_n);
	if (code == 0)
		code = inventory_visit(p->a, names, n, &(struct inventory_visitor){ is_idle, prune_table, p });
	records_fini(&p->backups);
	free(p->unpurged);
	return code;
}

/* A name that matches no table is an error, so named tables are pruned only in this cluster's own archive. */
static int each_archive(struct prune *p, char *const *names, size_t n,
                        int (*each)(struct prune *p, char *const *names, size_t n))
{
	int code = each(p, names, n);

	for (size_t k = 0; k < p->olders && n == 0 && code == 0; k++) {
		p->a = &p->older[k];
		code = each(p, NULL, 0);
	}
	p->a = p->own;
	return code;
}

/* Only those that this cluster has taken over are pruned. */
static int find_predecessors(struct prune *p)
{
	struct predecessor_walk w = predecessor_walk_begin(p->own);

	if (w.code == 0 && w.n > 0)
		w.code = predecessor_origins(p->own, &p->origin, &p->origins);
	while (predecessor_walk_next(&w)) {
		enum succession_state state;

		w.code = succession_state(p->own, w.view.id, &state);
		if (w.code == 0 && state == SUCCESSION_INHERITED)
			log_warn(
				"prune: the archive of cluster %s is only read; if that cluster is gone for good, run: "
				"ddb-archive take-over --cluster %s",
				w.view.id, w.view.id);
		if (w.code != 0 || state != SUCCESSION_TAKEN)
			continue;
		MEM_PUSH(p->older, p->olders, w.view);
		w.code = predecessor_origins(&w.view, &p->origin, &p->origins);
	}
	if (w.code == 0 && w.n > 0 && !p->dry)
		review_publish(p->own, true); /* an earlier version has left no note */
	return predecessor_walk_end(&w);
}

static void warn_of_versions(const struct prune *p)
{
	const char *why;

	if (repo_kept(p->a->repo, &why) > 0)
		log_warn("prune: the bucket keeps the versions of deleted objects (%s); allow the key "
		         "s3:ListBucketVersions and s3:DeleteObjectVersion, or let a lifecycle rule expire them",
		         why);
}

static bool expire_bulk_put(void *arg, const char *id)
{
	struct prune *p = arg;
	struct item_build b;
	uint64_t ended_ms = 0;

	item_build_init(&b);
	if (job_state_get(p->a, JOB_STATE_BULK, id, &b) == 0)
		ended_ms = attr_number(item_build_view(&b), "Ended");
	if (ended_ms > 0 && ended_ms * 1000 + BULK_DAYS * PRUNE_PLAN_DAY_US < p->present)
		job_state_purge(p->a, JOB_STATE_BULK, id);
	item_build_fini(&b);
	return true;
}

/* The listing has the size, so the table needs no visit. */
static bool add_bytes(void *arg, const struct inventory *i)
{
	struct prune *p = arg;

	p->bytes += i->bytes;
	return true;
}

static int measure_archive(struct prune *p, char *const *names, size_t n)
{
	return inventory_visit(p->a, names, n, &(struct inventory_visitor){ .skips = add_bytes, .arg = p });
}

static int measure(struct prune *p, uint64_t *bytes)
{
	int code;

	p->bytes = 0;
	code = each_archive(p, NULL, 0, measure_archive);
	*bytes = p->bytes;
	return code;
}

/* Halve the retention period until the archive has at most `most` bytes. */
static int shrink(struct prune *p, char *const *table, size_t tables, uint64_t most)
{
	uint64_t within = RETENTION_DAYS * PRUNE_PLAN_DAY_US / 1000, bytes = 0;
	int code = measure(p, &bytes);

	p->shrinks = true;
	while (code == 0 && bytes > most && (within > HOUR_MS || p->leap > 0)) {
		if (within == HOUR_MS) { /* the size limit holds after a downtime too */
			uint64_t step = p->leap > HOUR_MS * UINT64_C(1000) ? p->leap / 2 : p->leap;

			p->present += step;
			p->leap -= step;
		}
		within = within / 2 > HOUR_MS ? within / 2 : HOUR_MS;
		p->within_ms = within;
		code = each_archive(p, table, tables, prune_archive);
		if (code == 0)
			code = measure(p, &bytes);
	}
	if (code == 0 && p->within_ms > 0 && bytes <= most)
		log_warn("tables can be restored to the last %.1f days only: the archive may have no more than %" PRIu64
		         " MB",
		         (double)within / 86400000, most >> 20);
	else if (code == 0 && bytes > most)
		log_warn("the archive has %" PRIu64 " MB, not %" PRIu64 ": backups and the last hour are always kept",
		         bytes >> 20, most >> 20);
	return code;
}

/* A clock that is weeks ahead would expire everything.  In a running cluster, restorable times show the nodes' time. */
static int find_present(struct prune *p)
{
	struct restorable_time *all;
	uint64_t end = 0;
	size_t n;
	int code = restorable_time_get(p->a, &all, &n);

	for (size_t i = 0; i < n; i++)
		end = all[i].followed && all[i].time > end ? all[i].time : end;
	free(all);
	p->present = end > 0 && end + PRUNE_PLAN_DAY_US < p->now && control_plane_is_up(p->a) ? end : p->now;
	if (p->present < p->now)
		log_warn("prune: the archive ends %" PRIu64 " days before this host's clock, so retention counts from "
		         "its end; check the clock, and `ddb-archive status`",
		         (p->now - end) / PRUNE_PLAN_DAY_US);
	return code;
}

/* The restorable times do not help if all clocks are ahead. */
static void leave_out_leap(struct prune *p, uint64_t steady)
{
	p->leap = p->present > steady ? p->present - steady : 0;
	p->present -= p->leap;
	if (p->leap > PRUNE_PLAN_DAY_US)
		log_warn("prune: the clock has leapt %.0f days ahead, or the host was off; retention does not count "
		         "them yet; if the clock is right, run `ddb-archive prune --trust-clock`",
		         (double)p->leap / PRUNE_PLAN_DAY_US);
}

/* A writer that was killed, or was slower than another, leaves an older object. */
static int prune_keys(struct archive *a)
{
	struct access_object k;
	int code = access_object_get(a, &k);

	if (code == 0 && k.version != 0 && !k.damaged)
		code = access_object_delete_older(a, k.version);
	access_object_fini(&k);
	return code;
}

int prune_run(struct archive *a, struct cron *cron, const struct prune_options *o, char *const *names, size_t n)
{
	struct prune p = {
		.a = a,
		.own = a,
		.erase = { cron, o->max_delete },
		.now = clock_wall_us(),
		.within_ms = o->within_ms,
		.dry = o->dry_run,
		.quiet = o->quiet,
	};
	uint64_t steady = steady_file_advance(a, p.now, o);
	int code = find_present(&p);

	leave_out_leap(&p, steady);
	p.idle = memo_open(a, "prune-idle", p.now);
	if (code == 0)
		code = find_predecessors(&p);
	if (code == 0 && !p.dry && n == 0)
		code = job_state_list(a, JOB_STATE_BULK, expire_bulk_put, &p);
	if (code == 0)
		code = each_archive(&p, names, n, prune_archive);
	if (code == 0 && o->max_bytes > 0 && !p.dry)
		code = shrink(&p, names, n, o->max_bytes);
	if (code == 0 && !p.dry && n == 0)
		code = prune_keys(a);
	if (code == 0 && !p.dry)
		code = purge_restorable_times(a, &p.erase);
	if (code == 0 && !p.dry)
		code = purge_intents(a, &p.erase);
	if (code == 0)
		warn_of_versions(&p);
	memo_close(p.idle, code == 0 && n == 0 && !p.dry);
	free(p.older);
	free(p.origin);
	return code == 0 && p.refused ? DDB_EXIT_NEGATIVE : code;
}
