/*
 * prune: deletes what no restore needs any more.
 *
 * Of each partition there stay the newest snapshot that is as old as the limit, and all after it; and for each backup
 * the newest snapshot before its time, and the log from there to the first entry behind the end of its locks, which
 * proves that nothing is missing.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "cmd.h"
#include "data/lineage.h"
#include "data/table.h"
#include "format/backup.h"
#include "format/inventory.h"
#include "format/object.h"
#include "format/retention.h"
#include "format/watermark.h"
#include "prune/purge.h"
#include "run/control_plane.h"
#include "run/cron.h"
#include "run/report.h"

#define DAY_US 86400000000u
#define HOUR_MS 3600000u
#define SYSTEM_DAYS 35

struct prune {
	struct archive a;
	struct cron cron;
	uint64_t now, within_ms;  /* within_ms 0: as long as the table's recovery says */
	uint64_t present;         /* retention counts back from there: now, unless that is in doubt */
	bool dry, quiet, refused; /* refused: a table was left as it is, because something is damaged */
	uint64_t left;            /* how many objects may still be deleted */
	/* of one table: */
	struct inventory *i;
	struct retention keep;
	uint64_t limit, floor;
	char **name; /* to be deleted, in this order */
	size_t names;
	uint64_t bytes;
};

static void drop(struct prune *p, char *name, uint64_t bytes)
{
	MEM_PUSH(p->name, p->names, name);
	p->bytes += bytes;
}

/* --- what stays --------------------------------------------------------------------------------------------------- */

/* The first slot that a restore as of `time` from the snapshot at slot `from` does not need. */
static int end_of(struct prune *p, const struct inventory_group *g, uint64_t from, uint64_t time, uint64_t *next)
{
	size_t begin = 0, s;
	struct inventory_times t = { .last = from - 1 };
	int code;

	while (begin < g->segments && g->segment[begin].first < from)
		begin++;
	code = inventory_segment_after(&p->a, p->i, g, begin, time, &s);
	if (code == 0 && (s < g->segments || s > begin))
		code = inventory_segment_times(&p->a, p->i, g, s < g->segments ? s : s - 1, &t);
	*next = t.last + 1;
	return code;
}

/*
 * Where to begin, so that everything as of the snapshot and later stays.  If two processes began to archive the table
 * at the same time, each has a snapshot, and the log behind the later one may be in segments that begin before it.
 */
static uint64_t begin_of(const struct inventory_group *g, const struct inventory_snapshot *s)
{
	while (s->begins && s > g->snapshot && s[-1].read && s[-1].time + DAY_US > s->time)
		s--;
	return s->slot;
}

/*
 * g has no snapshot that is as old as `time`.  If it came from a split, its items as of then are in the archive of its
 * parent, whose log must stay up to the split.
 */
static int keep_parent(struct prune *p, const struct inventory_group *g, uint64_t time)
{
	struct lineage l;
	const struct inventory_group *parent = lineage_of(p->i->definition, g->group, &l)
	                                               ? inventory_group(p->i, l.parent)
	                                               : NULL;
	const struct inventory_snapshot *s;
	uint64_t next;
	int code = 0;

	if (parent == NULL)
		return 0;
	time = time < l.time ? time : l.time;
	s = inventory_snapshot_at(parent, time);
	if (s == NULL)
		code = keep_parent(p, parent, time);
	if (code == 0)
		code = end_of(p, parent, s != NULL ? s->slot : 1, l.time, &next);
	if (code == 0)
		retention_add(&p->keep, parent->group, s != NULL ? begin_of(parent, s) : 1, next);
	return code;
}

/* What a restore of the backup needs. */
static int retention_backup(struct prune *p, const struct inventory_group *g, const struct retention_backup *b)
{
	const struct inventory_snapshot *s = inventory_snapshot_at(g, b->time);
	const struct retention_range *range = s != NULL ? retention_of(&p->keep, g->group, s->slot) : NULL;
	struct lineage l;
	uint64_t next;
	int code;

	if (s == NULL && !lineage_of(p->i->definition, g->group, &l))
		return 0;
	if (range != NULL && range->next == 0)
		return 0;
	code = end_of(p, g, s != NULL ? s->slot : 1, b->finished, &next);
	retention_add(&p->keep, g->group, s != NULL ? begin_of(g, s) : 1, next);
	return code == 0 && s == NULL ? keep_parent(p, g, b->time) : code;
}

/* ends: the table is gone, and so is all that was in it as of the limit. */
static int keep_group(struct prune *p, const struct inventory_group *g, const struct retention_backup *backup,
                      size_t backups, bool ends)
{
	const struct inventory_snapshot *s = inventory_snapshot_at(g, p->limit);
	int code = 0;

	if (!ends) {
		retention_add(&p->keep, g->group, s != NULL ? begin_of(g, s) : 0, 0);
		if (s != NULL && s->time > p->floor)
			p->floor = s->time;
		if (s == NULL)
			code = keep_parent(p, g, p->limit);
	}
	for (size_t k = 0; k < backups && code == 0; k++)
		code = retention_backup(p, g, &backup[k]);
	if (!retention_any(&p->keep, g->group))
		retention_add(&p->keep, g->group, UINT64_MAX, 0); /* nothing */
	return code;
}

/* --- what goes ---------------------------------------------------------------------------------------------------- */

static void drop_snapshot(struct prune *p, const struct inventory_group *g, const struct inventory_snapshot *s)
{
	if (s->whole)
		drop(p, inventory_snapshot_name(&p->a, p->i->table, g->group, s->slot, "end"), 0);
	for (size_t k = 0; k < s->parts; k++) {
		char last[20];

		snprintf(last, sizeof last, "%08" PRIx64, s->part[k].number);
		drop(p, inventory_snapshot_name(&p->a, p->i->table, g->group, s->slot, last), s->part[k].bytes);
	}
}

/* Nobody works on a snapshot any more if a later one has been whole for a day. */
static bool is_left_over(const struct prune *p, const struct inventory_group *g, size_t s)
{
	if (g->snapshot[s].whole)
		return false;
	while (++s < g->snapshots)
		if (g->snapshot[s].read && g->snapshot[s].time + DAY_US < p->present)
			return true;
	return false;
}

/*
 * Oldest first, and a snapshot before the log behind it: whatever is left after a crash is of use, or goes the next
 * time.
 */
static void choose(struct prune *p, const struct inventory_group *g)
{
	size_t s = 0;

	for (size_t k = 0; k < g->segments || s < g->snapshots;) {
		if (s < g->snapshots && (k == g->segments || g->snapshot[s].slot <= g->segment[k].first)) {
			if (retention_of(&p->keep, g->group, g->snapshot[s].slot) == NULL || is_left_over(p, g, s))
				drop_snapshot(p, g, &g->snapshot[s]);
			s++;
		} else {
			if (retention_of(&p->keep, g->group, g->segment[k].first) == NULL)
				drop(p, inventory_segment_name(&p->a, p->i->table, g->group, g->segment[k].first),
				     g->segment[k].bytes);
			k++;
		}
	}
}

/* What is older may go only if the snapshot that takes its place is sound.  That is read once for each that does so. */
static int check_first(struct prune *p, const struct inventory_group *g)
{
	const struct inventory_snapshot *s = inventory_snapshot_at(g, p->limit);
	struct buf raw = { 0 };
	int code = 0;

	for (size_t k = 0; s != NULL && k < s->parts && code == 0; k++) {
		char last[20], *name;
		enum repo_result r;
		struct bytes head;

		snprintf(last, sizeof last, "%08" PRIx64, s->part[k].number);
		name = inventory_snapshot_name(&p->a, p->i->table, g->group, s->slot, last);
		buf_clear(&raw);
		r = repo_get(p->a.repo, name, &raw);
		if (r != REPO_OK) {
			code = archive_failed(&p->a, name, r);
		} else if (!object_open(buf_view(&raw), &head, NULL)) {
			log_err("prune: table %s: nothing is deleted, because %s is damaged", p->i->name, name);
			code = DDB_EXIT_NEGATIVE;
		}
		free(name);
	}
	buf_fini(&raw);
	return code;
}

/* Names that say something of the table as a whole, for when nothing else of it is left. */
static void choose_rest(struct prune *p)
{
	const struct {
		const char *dir;
		uint64_t time;
	} times[] = { { "reach", p->i->own_watermark }, { "floor", p->i->floor }, { "pruned", p->now } };
	char *dir = archive_table(&p->a, p->i->table);

	for (size_t k = 0; k < ARRAY_LEN(times); k++)
		if (times[k].time > 0)
			drop(p, mem_fmt("%s/%s/%016" PRIx64, dir, times[k].dir, times[k].time), 0);
	for (size_t k = 0; k < p->i->versions; k++)
		drop(p, mem_fmt("%s/def/%016" PRIx64, dir, p->i->version[k]), 0);
	free(dir);
}

/* --- deleting ----------------------------------------------------------------------------------------------------- */

static int delete_one(struct prune *p, const char *name)
{
	enum repo_result r = repo_delete(p->a.repo, name);

	if (r != REPO_OK)
		return archive_failed(&p->a, name, r);
	p->left--;
	return 0;
}

/* In the place of the one before. */
static int note(struct prune *p)
{
	char *dir = archive_table(&p->a, p->i->table), *floor = mem_fmt("%s/floor/%016" PRIx64, dir, p->floor);
	char *old_floor = mem_fmt("%s/floor/%016" PRIx64, dir, p->i->floor),
	     *old = mem_fmt("%s/pruned/%016" PRIx64, dir, p->i->pruned);
	int code = retention_save(&p->a, p->i->table, p->now, &p->keep);
	struct item_build head;
	struct buf raw = { 0 };
	enum repo_result r;

	if (code == 0 && p->floor > p->i->floor) {
		item_build_init(&head);
		item_build_item(&head);
		object_put_u64(&head, "Table", p->i->table);
		object_put_u64(&head, "Time", p->floor);
		item_build_close(&head);
		object_make(&head, BYTES_NONE, &raw);
		r = repo_put(p->a.repo, floor, buf_view(&raw));
		if (r == REPO_OK && p->i->floor > 0)
			r = repo_delete(p->a.repo, old_floor);
		code = r == REPO_OK ? 0 : archive_failed(&p->a, floor, r);
		item_build_fini(&head);
		buf_fini(&raw);
	}
	if (code == 0 && p->i->pruned > 0) {
		r = repo_delete(p->a.repo, old);
		code = r == REPO_OK ? 0 : archive_failed(&p->a, old, r);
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

static bool take_left(void *arg, const char *name, uint64_t bytes)
{
	struct left *l = arg;

	(void)bytes;
	l->there += bsearch(&name, l->name, l->names, sizeof *l->name, by_name) != NULL;
	return true;
}

/* A bucket may keep what was deleted, or a list may lag behind. */
static int look_again(struct prune *p, size_t deleted)
{
	char *dir = archive_table(&p->a, p->i->table), *prefix = mem_fmt("%s/", dir);
	struct left left = { p->name, deleted, 0 };
	enum repo_result r;
	int code;

	qsort(p->name, deleted, sizeof *p->name, by_name);
	r = repo_list(p->a.repo, prefix, NULL, take_left, &left);
	code = r == REPO_OK ? 0 : archive_failed(&p->a, prefix, r);
	if (code == 0 && left.there > 0) {
		log_err("table %s: %zu objects were deleted, and are still there", p->i->name, left.there);
		code = DDB_EXIT_IO;
	}
	free(prefix);
	free(dir);
	return code;
}

static int say(const struct prune *p, size_t deleted, uint64_t bytes)
{
	struct buf line = { 0 };
	int code;

	if (p->dry)
		for (size_t k = 0; k < p->names; k++)
			buf_fmt(&line, "%s\n", p->name[k]);
	buf_fmt(&line, "%s: %zu objects %s, ", p->i->name, deleted, p->dry ? "would be deleted" : "deleted");
	report_bytes(&line, bytes);
	buf_str(&line, p->dry ? " would be free\n" : " freed\n");
	code = p->quiet ? 0 : out_write(buf_view(&line));
	buf_fini(&line);
	return code;
}

static int carry_out(struct prune *p)
{
	uint64_t before = p->i->bytes, kept = repo_kept(p->a.repo, NULL);
	struct inventory after = { .table = 0 };
	size_t n = 0;
	int code = note(p), looked;

	for (; n < p->names && code == 0; n++) {
		cron_progress(&p->cron, "%s: %zu of %zu objects", p->i->name, n, p->names);
		if (p->left == 0 || cron_must_stop(&p->cron)) {
			code = DDB_EXIT_INCOMPLETE;
			break;
		}
		code = delete_one(p, p->name[n]);
	}
	if (code == DDB_EXIT_INCOMPLETE)
		log_warn("prune: table %s: %zu of %zu objects are deleted; the next run goes on", p->i->name, n,
		         p->names);
	if (code != 0 && code != DDB_EXIT_INCOMPLETE)
		return code;
	looked = look_again(p, n);
	if (looked == 0)
		looked = inventory_read(&p->a, p->i->table, &after);
	if (looked == 0) {
		looked = say(p, n,
		             before > after.bytes && repo_kept(p->a.repo, NULL) == kept ? before - after.bytes : 0);
		inventory_fini(&after);
	}
	return looked != 0 ? looked : code;
}

/* --- a table ------------------------------------------------------------------------------------------------------ */

/* How long its items must be there, and when it was made. */
static uint64_t period(const struct prune *p, uint64_t *created)
{
	uint64_t days = 35;
	struct value v;
	struct table t;

	*created = UINT64_MAX;
	if (table_init(&t, p->i->definition)) {
		*created = t.created_ms * 1000;
		if (item_get(p->i->definition, BYTES_LIT("Recovery"), &v) && v.tag == ITEM_M &&
		    object_u64(v.body, "Days") > 0)
			days = object_u64(v.body, "Days");
		table_fini(&t);
	}
	return p->within_ms > 0 ? p->within_ms * 1000 : days * DAY_US;
}

static int one(void *arg, struct inventory *i)
{
	struct prune *p = arg;
	struct retention_backup *backup = NULL;
	uint64_t created, within, end;
	bool ends;
	size_t backups;
	int code = retention_backups(&p->a, i->table, &backup, &backups);

	p->i = i;
	within = period(p, &created);
	p->limit = p->present > within ? p->present - within : 0;
	p->floor = p->bytes = 0;
	end = i->watermark > 0 ? i->watermark : created;
	ends = end < p->limit && control_plane_table(&p->a, i->name, i->table) == CONTROL_PLANE_GONE;
	if (code == 0 && !p->dry)
		code = purge_table(&p->a, &p->cron, i, &p->left);
	if (code == 0)
		code = inventory_times(&p->a, i);
	for (size_t g = 0; g < i->groups && code == 0; g++)
		code = keep_group(p, &i->group[g], backup, backups, ends);
	for (size_t g = 0; g < i->groups && code == 0; g++) {
		size_t before = p->names;

		choose(p, &i->group[g]);
		if (p->names > before && !ends && !p->dry)
			code = check_first(p, &i->group[g]);
	}
	if (code == 0 && ends && backups == 0)
		choose_rest(p);
	if (code == 0 && p->names > 0)
		code = p->dry ? say(p, p->names, p->bytes) : carry_out(p);
	for (size_t k = 0; k < p->names; k++)
		free(p->name[k]);
	free(p->name);
	p->name = NULL;
	p->names = 0;
	retention_fini(&p->keep);
	free(backup);
	p->refused |= code == DDB_EXIT_NEGATIVE;
	return code == DDB_EXIT_NEGATIVE ? 0 : code; /* the other tables are pruned all the same */
}

static void warn_of_versions(const struct prune *p)
{
	const char *why;

	if (repo_kept(p->a.repo, &why) > 0)
		log_warn("prune: the bucket keeps the versions of deleted objects (%s); allow the key "
		         "s3:ListBucketVersions and "
		         "s3:DeleteObjectVersion, or let a lifecycle rule expire them",
		         why);
}

/* Backups that were made because a table was dropped go after 35 days. */
static bool drop_system_backup(void *arg, const char *id)
{
	struct prune *p = arg;
	struct item_build b;
	struct bytes is;

	item_build_init(&b);
	if (backup_get(&p->a, id, false, &b) == 0) {
		is = item_build_view(&b);
		if (bytes_is(object_bytes(is, "Type"), "SYSTEM") &&
		    object_u64(is, "Created") * 1000 + SYSTEM_DAYS * DAY_US < p->present)
			backup_delete(&p->a, id);
	}
	item_build_fini(&b);
	return true;
}

static int add_bytes(void *arg, struct inventory *i)
{
	*(uint64_t *)arg += i->bytes;
	return 0;
}

/* The window to restore from shrinks until the archive has no more than `most`. */
static int shrink(struct prune *p, char **table, size_t tables, uint64_t most)
{
	uint64_t within = SYSTEM_DAYS * DAY_US / 1000, bytes = 0;
	int code = inventory_each(&p->a, NULL, 0, add_bytes, &bytes);

	while (code == 0 && bytes > most && within > HOUR_MS) {
		within = within / 2 > HOUR_MS ? within / 2 : HOUR_MS;
		p->within_ms = within;
		code = inventory_each(&p->a, table, tables, one, p);
		bytes = 0;
		if (code == 0)
			code = inventory_each(&p->a, NULL, 0, add_bytes, &bytes);
	}
	if (code == 0 && p->within_ms > 0 && bytes <= most)
		log_warn("tables can be restored to the last %.1f days only: the archive may have no more than %" PRIu64
		         " MB",
		         (double)within / 86400000, most >> 20);
	else if (code == 0 && bytes > most)
		log_warn("the archive has %" PRIu64 " MB, not %" PRIu64 ": backups, and what the last hour needs, stay",
		         bytes >> 20, most >> 20);
	return code;
}

/*
 * A clock that is weeks ahead would delete all the past.  While the cluster runs, the tables that it archives tell the
 * nodes' time.
 */
static int find_present(struct prune *p)
{
	struct watermark *all;
	uint64_t end = 0;
	size_t n;
	int code = watermark_get(&p->a, &all, &n);

	for (size_t i = 0; i < n; i++)
		end = all[i].followed && all[i].time > end ? all[i].time : end;
	free(all);
	p->present = end > 0 && end + DAY_US < p->now && control_plane_is_up(&p->a) ? end : p->now;
	if (p->present < p->now)
		log_warn("prune: the archive ends %" PRIu64
		         " days before this host's clock, so retention counts from its end; check the clock, "
		         "and `ddb-archive status`",
		         (p->now - end) / DAY_US);
	return code;
}

int cmd_prune(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	struct cron_options when = { .jitter_ms = 0 };
	uint64_t max_bytes = 0;
	struct prune p = { .now = clock_wall_us(), .left = UINT64_MAX, .cron.lock = -1 };
	const struct opt opts[] = {
		ARCHIVE_OPTS(o),
		CRON_OPTS(when),
		OPT_MS(0, "keep-within", "TIME", "how far back tables can be restored (as their recovery says, or 35d)",
		       &p.within_ms, 1, UINT64_MAX / 1000000),
		OPT_FLAG('n', "dry-run", "only say what would be deleted", &p.dry),
		OPT_SIZE(0, "max-bytes", "BYTES", "shorten that until the archive has no more than this", &max_bytes, 1,
		         1ull << 50),
		OPT_U64(0, "max-delete", "N", "delete no more objects than this", &p.left, 1, UINT64_MAX),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive prune",
		.operands = "[TABLE...]",
		.what = "delete what no restore needs any more",
		.opts = opts,
		.operands_max = -1,
	};
	int i = opt_parse(&usage, argc, argv), code;

	p.quiet = o.quiet;
	code = archive_open(&p.a, &o);
	if (code == 0)
		code = cron_begin(&p.cron, &p.a, "prune", CRON_DELETE, &when);
	if (code == 0)
		code = find_present(&p);
	if (code == 0 && !p.dry)
		code = job_state_list(&p.a, BACKUP_KIND, drop_system_backup, &p);
	if (code == 0)
		code = inventory_each(&p.a, argv + i, (size_t)(argc - i), one, &p);
	if (code == 0 && max_bytes > 0 && !p.dry)
		code = shrink(&p, argv + i, (size_t)(argc - i), max_bytes);
	if (code == 0 && !p.dry)
		code = purge_watermarks(&p.a, &p.cron, &p.left);
	if (code == 0)
		warn_of_versions(&p);
	code = cron_end(&p.cron, code == 0 && p.refused ? DDB_EXIT_NEGATIVE : code);
	archive_close(&p.a);
	return code;
}
