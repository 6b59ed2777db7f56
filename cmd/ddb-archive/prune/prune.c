#include "prune/prune.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "cli/report.h"
#include "data/attr.h"
#include "data/table.h"
#include "format/access_object.h"
#include "format/backup.h"
#include "format/gap.h"
#include "format/inventory.h"
#include "format/object.h"
#include "format/predecessor.h"
#include "format/restorable_time.h"
#include "format/retention.h"
#include "prune/prune_plan.h"
#include "prune/purge.h"
#include "prune/steady_file.h"
#include "run/control_plane.h"
#include "run/cron.h"

#define BULK_DAYS 90 /* for which the record of a bulk put is kept after its end */
#define HOUR_MS 3600000u
#define RETENTION_DAYS 35 /* of system backups, and of tables that set no period */

struct prune {
	struct archive *a;           /* the one that is being pruned: the own one, or one of `older` */
	struct archive *own, *older; /* older: views of the predecessors that no longer write */
	size_t olders;
	struct predecessor_origin *origin; /* of the tables of all these */
	size_t origins;
	struct cron *cron;
	uint64_t now;
	uint64_t present;   /* retention counts back from here: now, unless this host's clock is suspect */
	uint64_t leap;      /* of the clocks, which present leaves out */
	uint64_t within_ms; /* retention period; 0: each table's own */
	uint64_t left;      /* how many objects may still be deleted */
	bool dry, quiet;
	bool refused;           /* a table was skipped because one of its objects is damaged */
	struct prune_plan plan; /* of the current table */
};

/* --- deleting ----------------------------------------------------------------------------------------------------- */

static int delete_one(struct prune *p, const char *name)
{
	enum repo_result r = repo_delete(p->a->repo, name);

	if (r != REPO_OK)
		return archive_failed(p->a, name, r);
	p->left--;
	return 0;
}

/* Store the ranges that stay and the new floor, and delete their predecessors. */
static int save_retention(struct prune *p)
{
	char *dir = archive_table(p->a, p->plan.i->table), *floor = mem_fmt("%s/floor/%016" PRIx64, dir, p->plan.floor);
	char *old_floor = mem_fmt("%s/floor/%016" PRIx64, dir, p->plan.i->floor),
	     *old = mem_fmt("%s/pruned/%016" PRIx64, dir, p->plan.i->pruned);
	int code = retention_save(p->a, p->plan.i->table, p->now, &p->plan.keep);
	struct item_build head;
	struct buf raw = { 0 };
	enum repo_result r;

	if (code == 0)
		code = gap_trim(p->a, p->plan.i->table, p->plan.expired ? UINT64_MAX : p->plan.floor);
	if (code == 0 && p->plan.floor > p->plan.i->floor) {
		item_build_init(&head);
		item_build_item(&head);
		attr_put_u64(&head, "Table", p->plan.i->table);
		attr_put_u64(&head, "Time", p->plan.floor);
		item_build_close(&head);
		object_make(&head, BYTES_NONE, &raw);
		r = repo_put(p->a->repo, floor, buf_view(&raw));
		if (r == REPO_OK && p->plan.i->floor > 0)
			r = repo_delete(p->a->repo, old_floor);
		code = r == REPO_OK ? 0 : archive_failed(p->a, floor, r);
		item_build_fini(&head);
		buf_fini(&raw);
	}
	if (code == 0 && p->plan.i->pruned > 0) {
		r = repo_delete(p->a->repo, old);
		code = r == REPO_OK ? 0 : archive_failed(p->a, old, r);
	}
	free(dir);
	free(floor);
	free(old_floor);
	free(old);
	return code;
}

static int by_name(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

struct left {
	char **name; /* sorted */
	size_t names, there;
};

static bool count_left(void *arg, const char *name, uint64_t bytes)
{
	struct left *l = arg;

	(void)bytes;
	l->there += bsearch(&name, l->name, l->names, sizeof *l->name, by_name) != NULL;
	return true;
}

/* Check that the objects are gone: a bucket may keep them, or its listing may lag. */
static int check_deleted(struct prune *p, size_t deleted)
{
	char *dir = archive_table(p->a, p->plan.i->table), *prefix = mem_fmt("%s/", dir);
	struct left left = { p->plan.name, deleted, 0 };
	enum repo_result r;
	int code;

	qsort(p->plan.name, deleted, sizeof *p->plan.name, by_name);
	r = repo_list(p->a->repo, prefix, NULL, count_left, &left);
	code = r == REPO_OK ? 0 : archive_failed(p->a, prefix, r);
	if (code == 0 && left.there > 0) {
		log_err("table %s: %zu objects were deleted, and are still there", p->plan.i->name, left.there);
		code = DDB_EXIT_IO;
	}
	free(prefix);
	free(dir);
	return code;
}

static int print_result(const struct prune *p, size_t deleted, uint64_t bytes)
{
	struct buf line = { 0 };
	int code;

	if (p->dry)
		for (size_t k = 0; k < p->plan.names; k++)
			buf_fmt(&line, "%s\n", p->plan.name[k]);
	buf_fmt(&line, "%s: %zu objects %s, ", p->plan.i->name, deleted, p->dry ? "would be deleted" : "deleted");
	report_bytes(&line, bytes);
	buf_str(&line, p->dry ? " would be free\n" : " freed\n");
	code = p->quiet ? 0 : out_write(buf_view(&line));
	buf_fini(&line);
	return code;
}

static int delete_listed(struct prune *p)
{
	uint64_t before = p->plan.i->bytes, kept = repo_kept(p->a->repo, NULL);
	struct inventory after = { .table = 0 };
	size_t n = 0;
	int code = save_retention(p), looked;

	for (; n < p->plan.names && code == 0; n++) {
		cron_progress(p->cron, "%s: %zu of %zu objects", p->plan.i->name, n, p->plan.names);
		if (p->left == 0 || cron_must_stop(p->cron)) {
			code = DDB_EXIT_INCOMPLETE;
			break;
		}
		code = delete_one(p, p->plan.name[n]);
	}
	if (code == DDB_EXIT_INCOMPLETE)
		log_warn("prune: table %s: %zu of %zu objects are deleted; the next run continues", p->plan.i->name, n,
		         p->plan.names);
	if (code != 0 && code != DDB_EXIT_INCOMPLETE)
		return code;
	looked = check_deleted(p, n);
	if (looked == 0)
		looked = inventory_read(p->a, p->plan.i->table, &after);
	if (looked == 0) {
		looked = print_result(p, n,
		                      before > after.bytes && repo_kept(p->a->repo, NULL) == kept ? before - after.bytes
		                                                                                  : 0);
		inventory_fini(&after);
	}
	return looked != 0 ? looked : code;
}

/* --- a table ------------------------------------------------------------------------------------------------------ */

/* The table's retention period in microseconds.  Sets *created to its creation time. */
static uint64_t retention_us(const struct prune *p, const struct inventory *i, uint64_t *created)
{
	uint64_t days = RETENTION_DAYS;
	struct value v;
	struct table t;

	*created = UINT64_MAX;
	if (table_init(&t, i->definition)) {
		*created = t.created_ms * 1000;
		if (item_get(i->definition, BYTES_LIT("Recovery"), &v) && v.tag == ITEM_M &&
		    object_u64(v.body, "Days") > 0)
			days = object_u64(v.body, "Days");
		table_fini(&t);
	}
	return p->within_ms > 0 ? p->within_ms * 1000 : days * PRUNE_PLAN_DAY_US;
}

/* A predecessor's table that no cluster has recovered may be the only copy, so its last state stays. */
static bool is_gone(const struct prune *p, const struct inventory *i)
{
	if (p->a == p->own)
		return control_plane_table(p->a, i->name, i->table) == CONTROL_PLANE_GONE;
	for (size_t k = 0; k < p->origins; k++)
		if (p->origin[k].from == i->table && strcmp(p->origin[k].id, p->a->id) == 0)
			return true;
	return false;
}

static int prune_table(void *arg, struct inventory *i)
{
	struct prune *p = arg;
	uint64_t created, within = retention_us(p, i, &created), limit = p->present > within ? p->present - within : 0;
	uint64_t end = i->restorable_time > 0 ? i->restorable_time : created;
	int code;

	p->plan = (struct prune_plan){
		.a = p->a,
		.i = i,
		.now = p->now,
		.present = p->present,
		.limit = limit,
		.expired = end < limit && is_gone(p, i),
		.check = !p->dry,
	};
	code = p->dry ? 0 : purge_table(p->a, p->cron, i, &p->left);
	if (code == 0)
		code = prune_plan_make(&p->plan);
	if (code == 0 && p->plan.names > 0)
		code = p->dry ? print_result(p, p->plan.names, p->plan.bytes) : delete_listed(p);
	prune_plan_fini(&p->plan);
	p->refused |= code == DDB_EXIT_NEGATIVE;
	return code == DDB_EXIT_NEGATIVE ? 0 : code; /* the other tables are still pruned */
}

/* A name that matches no table is an error, so named tables are pruned only in this cluster's own archive. */
static int each_table(struct prune *p, char *const *names, size_t n, int (*each)(void *arg, struct inventory *i),
                      void *arg)
{
	int code = inventory_each(p->own, names, n, each, arg);

	for (size_t k = 0; k < p->olders && n == 0 && code == 0; k++) {
		p->a = &p->older[k];
		code = inventory_each(p->a, NULL, 0, each, arg);
	}
	p->a = p->own;
	return code;
}

/* A predecessor that has written since it was linked is running, and prunes its archive itself. */
static int find_predecessors(struct prune *p)
{
	struct predecessor *v;
	size_t n;
	int code = predecessor_list(p->own, &v, &n);

	if (n > 0)
		code = predecessor_origins(p->own, &p->origin, &p->origins);
	for (size_t i = 0; i < n && code == 0; i++) {
		struct archive view = predecessor_view(p->own, v[i].id);
		bool alive;

		code = predecessor_is_alive(p->own, &v[i], &alive);
		if (code == 0 && alive)
			log_warn("prune: cluster %s has written to its archive since it was recovered, so that is not "
			         "pruned; when that cluster is gone, run: ddb-archive adopt --cluster %s",
			         view.id, view.id);
		if (code != 0 || alive)
			continue;
		MEM_PUSH(p->older, p->olders, view);
		code = predecessor_origins(&view, &p->origin, &p->origins);
	}
	free(v);
	return code;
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
		ended_ms = object_u64(item_build_view(&b), "Ended");
	if (ended_ms > 0 && ended_ms * 1000 + BULK_DAYS * PRUNE_PLAN_DAY_US < p->present)
		job_state_purge(p->a, JOB_STATE_BULK, id);
	item_build_fini(&b);
	return true;
}

/* The system backup of a dropped table expires after 35 days. */
static bool expire_system_backup(void *arg, const char *id)
{
	struct prune *p = arg;
	struct item_build b;
	struct bytes is;

	item_build_init(&b);
	if (backup_get(p->a, id, false, &b) == 0) {
		is = item_build_view(&b);
		if (bytes_is(object_bytes(is, "Type"), "SYSTEM") &&
		    object_u64(is, "Created") * 1000 + RETENTION_DAYS * PRUNE_PLAN_DAY_US < p->present)
			backup_delete(p->a, id);
	}
	item_build_fini(&b);
	return true;
}

static int expire_system_backups(struct prune *p)
{
	int code = 0;

	for (size_t k = 0; k <= p->olders && code == 0; k++) {
		p->a = k < p->olders ? &p->older[k] : p->own;
		code = job_state_list(p->a, BACKUP_KIND, expire_system_backup, p);
	}
	p->a = p->own;
	return code;
}

static int add_bytes(void *arg, struct inventory *i)
{
	*(uint64_t *)arg += i->bytes;
	return 0;
}

/* Halve the retention period until the archive has at most `most` bytes. */
static int shrink(struct prune *p, char *const *table, size_t tables, uint64_t most)
{
	uint64_t within = RETENTION_DAYS * PRUNE_PLAN_DAY_US / 1000, bytes = 0;
	int code = each_table(p, NULL, 0, add_bytes, &bytes);

	while (code == 0 && bytes > most && (within > HOUR_MS || p->leap > 0)) {
		if (within == HOUR_MS) { /* the size limit holds after a downtime too */
			uint64_t step = p->leap > HOUR_MS * UINT64_C(1000) ? p->leap / 2 : p->leap;

			p->present += step;
			p->leap -= step;
		}
		within = within / 2 > HOUR_MS ? within / 2 : HOUR_MS;
		p->within_ms = within;
		code = each_table(p, table, tables, prune_table, p);
		bytes = 0;
		if (code == 0)
			code = each_table(p, NULL, 0, add_bytes, &bytes);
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
		.cron = cron,
		.now = clock_wall_us(),
		.within_ms = o->within_ms,
		.left = o->max_delete,
		.dry = o->dry_run,
		.quiet = o->quiet,
	};
	uint64_t steady = steady_file_advance(a, p.now, o);
	int code = find_present(&p);

	leave_out_leap(&p, steady);
	if (code == 0)
		code = find_predecessors(&p);
	if (code == 0 && !p.dry)
		code = expire_system_backups(&p);
	if (code == 0 && !p.dry && n == 0)
		code = job_state_list(a, JOB_STATE_BULK, expire_bulk_put, &p);
	if (code == 0)
		code = each_table(&p, names, n, prune_table, &p);
	if (code == 0 && o->max_bytes > 0 && !p.dry)
		code = shrink(&p, names, n, o->max_bytes);
	if (code == 0 && !p.dry && n == 0)
		code = prune_keys(a);
	if (code == 0 && !p.dry)
		code = purge_restorable_times(a, cron, &p.left);
	if (code == 0 && !p.dry)
		code = purge_intents(a, cron, &p.left);
	if (code == 0)
		warn_of_versions(&p);
	free(p.older);
	free(p.origin);
	return code == 0 && p.refused ? DDB_EXIT_NEGATIVE : code;
}
