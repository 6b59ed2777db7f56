/* operator: starts the commands that the agent, cron and people would start, and causes the larger faults. */
#include <stdio.h>

#include "archive.h"
#include "cmd.h"
#include "folder/commit.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "format/backup.h"
#include "proto/format_level.h"
#include "restore/adopt.h"
#include "timeline/review.h"
#include "timeline/timeline.h"

#define FINISH_LIMIT (10 * MINUTE) /* for a command without faults */

static struct process *start(struct site *s, int (*main)(int, char **), const char *const *args)
{
	return process_start(s, (unsigned)world_below(HOSTS), main, args);
}

#define START(s, main, ...) start(s, main, (const char *const[]){ __VA_ARGS__, NULL })

static void kill_processes(const struct site *s)
{
	for (struct process *p = world.process; p < world.process + PROCESSES_MAX; p++)
		if (p->pid != 0 && p->site == s)
			process_kill(p);
}

/* --- what the agent does in its own process ----------------------------------------------------------------------- */

static int open_home(struct archive *a, char **argv)
{
	return timeline_enter(a, &(struct archive_options){ .home = strchr(argv[1], '=') + 1 });
}

static int link_timeline(int argc, char **argv)
{
	struct archive a;
	int code = open_home(&a, argv);

	(void)argc;
	if (code == 0 && (code = adopt_parent(&a)) == 0)
		memcpy(world.running->site->linked, a.timeline, sizeof a.timeline);
	timeline_close(&a);
	return code;
}

static int delete_backup(int argc, char **argv)
{
	bool may_erase = false;
	struct archive a;
	int code = open_home(&a, argv);

	if (code == 0 && (code = review_may_erase(&a, &may_erase)) == 0)
		code = may_erase ? backup_delete(&a, argv[argc - 1]) : backup_hide(&a, a.id, argv[argc - 1]);
	timeline_close(&a);
	return code;
}

/* Unlike the judge, it takes its time, while prune and the writers go on.  So it may fail. */
static int restore_slowly(int argc, char **argv)
{
	const struct model_table *t = site_any_table(world.running->site);
	struct coverage_period *v = NULL;
	struct pitr p = { .groups = 0 };
	struct archive a;
	size_t n = 0;
	int code = open_home(&a, argv);

	(void)argc;
	if (code == 0 && (code = pitr_table(&a, t->id, &p)) == 0 && (code = timeline_confirm(&a)) == 0)
		n = coverage_periods(&p.coverage, COVERAGE_LOST | COVERAGE_CLOCK, &v);
	if (n > 0) {
		const struct coverage_period *period = &v[world_below(n)];

		process_sleep(dice_spread(&world.dice, 5 * SECOND));
		code = judge_restore(&a, &p, t, world_chance(500) ? period->to : period->from);
		world.count.slow_restores += code == 0;
	}
	free(v);
	pitr_fini(&p);
	timeline_close(&a);
	return code;
}

/* After a fork the agent starts again, and so do its jobs. */
static void notice_fork(struct site *s)
{
	char timeline[HOME_TIMELINE_BYTES];

	site_timeline(s, timeline);
	if (s->linked[0] == '\0')
		memcpy(s->linked, timeline, sizeof timeline);
	if (strcmp(timeline, s->linked) == 0)
		return;
	for (struct process *p = world.process; p < world.process + PROCESSES_MAX; p++) {
		if (p->pid != 0 && p->site == s && p->main == link_timeline)
			return;
		if (p->pid != 0 && p->site == s && p->is_job)
			process_kill(p);
	}
	world.count.forks++;
	START(s, link_timeline, "agent");
}

/* --- commands ----------------------------------------------------------------------------------------------------- */

static void push(struct site *s)
{
	if (world_chance(400))
		START(s, cmd_push, "push", site_any_table(s)->name);
	else if (world_chance(400))
		START(s, cmd_push, "push");
	else
		START(s, cmd_flush, "flush");
}

/* This leaves enough small segments for prune to merge. */
static void push_often(struct site *s)
{
	const struct model_table *t = site_any_table(s);

	for (unsigned i = 0; i < 22 && world.count.merges == 0 && world.has.latency < 50 * MS; i++) {
		for (unsigned k = 0; k < 5; k++)
			site_serve_client(s);
		START(s, cmd_push, "push", t->name);
		process_run_until(world.now + 20 * world.has.latency);
	}
}

static void follow(struct site *s)
{
	unsigned host = (unsigned)world_below(HOSTS);
	struct process *p;

	for (p = world.process; p < world.process + PROCESSES_MAX; p++)
		if (p->pid != 0 && p->site == s && p->host == host && p->is_job && p->main == cmd_push)
			process_kill(p);
	p = process_start(s, host, cmd_push, (const char *const[]){ "push", "--follow", NULL });
	if (p != NULL)
		p->is_job = true;
}

static void snapshot(struct site *s)
{
	START(s, cmd_snapshot, "snapshot", site_any_table(s)->name);
}

static void restore(struct site *s)
{
	START(s, restore_slowly, "restore");
}

static void note_backup(struct process *p)
{
	struct model_backup *b = &world.backup[world.backups];

	if (p->code != 0 || world.backups == BACKUPS_MAX)
		return;
	snprintf(b->id, sizeof b->id, "%.*s", (int)p->out.n - 1, (const char *)p->out.p);
	b->acknowledged = p->acknowledged;
	p->site->backups |= 1u << world.backups++;
	world.count.backups++;
	world_say("site %u has the backup %s", p->site->number, b->id);
}

static void back_up(struct site *s)
{
	const struct model_table *t = site_any_table(s);
	struct process *p = START(s, cmd_backup, "backup", t->name);

	if (p != NULL) {
		p->ended = note_backup;
		p->acknowledged = t->acknowledged;
	}
}

static struct process *start_prune(struct site *s, uint64_t within)
{
	char option[64];
	struct process *p;

	snprintf(option, sizeof option, "--keep-within=%" PRIu64 "s", within / SECOND);
	p = START(s, cmd_prune, "prune", within > 0 ? option : NULL, world_chance(700) ? "--trust-clock" : NULL);
	if (p != NULL)
		p->within = within > 0 ? within : DAY;
	return p;
}

static void prune(struct site *s)
{
	static const uint64_t periods[] = { SECOND, 10 * SECOND, HOUR, 2 * DAY };
	bool is_routine = world_chance(400);
	struct process *p = start_prune(s, is_routine ? 0 : periods[world_below(ARRAY_LEN(periods))]);

	if (p != NULL)
		p->is_job = is_routine;
}

static void delete_some_backup(struct site *s)
{
	size_t i = world_below(world.backups + 1);

	if ((s->backups >> i & 1) == 0 || world.backup[i].is_deleted)
		return;
	world.backup[i].is_deleted = true;
	world.count.deleted_backups++;
	START(s, delete_backup, "delete-backup", world.backup[i].id);
}

static void note_verification(struct process *p)
{
	if (p->had_failure || (p->code != 0 && p->code != DDB_EXIT_NEGATIVE))
		return;
	world.verified = MAX(world.verified, p->began);
	world.count.verifications++;
}

static struct process *start_verification(struct site *s, bool repairs)
{
	struct process *p = repairs ? START(s, cmd_mend, "mend", "--backups") : START(s, cmd_verify, "verify");

	if (p != NULL)
		p->ended = note_verification;
	return p;
}

static void verify(struct site *s)
{
	if (world.has.damage || world_chance(300))
		start_verification(s, world_chance(600));
}

/* --- changes of the cluster --------------------------------------------------------------------------------------- */

static void split(struct site *s)
{
	site_split(s, site_any_table(s));
}

static void recreate_table(struct site *s)
{
	struct model_table *t = site_any_table(s);

	if (s->tables == TABLES_MAX)
		return;
	world_say("site %u drops the table %s, %" PRIu64, s->number, t->name, t->id);
	t->dropped = world.now;
	world.count.drops++;
	site_create_table(s, world_chance(600) ? t->name : mem_fmt("new%zu", s->tables));
}

static void trim(struct site *s)
{
	site_trim(s, world.has.gaps && world_chance(400));
}

static void upgrade(struct site *s)
{
	if (s->level == FORMAT_LEVEL_MANIFEST || world.count.commands < 8)
		return;
	world_say("site %u finishes its upgrade", s->number);
	s->level = FORMAT_LEVEL_MANIFEST;
}

/* A copy that is not started at once is a disk snapshot, to which the cluster is reset later. */
static void copy_cluster(struct site *s)
{
	struct site *last = &world.site[world.sites - 1];

	if (!world.has.clones)
		return;
	if (last->claim.epoch == 0) {
		world.count.disk_snapshots++;
		kill_processes(s);
		s->is_up = false;
		site_start(last);
	} else if (world.sites < SITES_MAX) {
		last = site_copy(s);
		last->claim.epoch = 0;
		if (world_chance(500)) {
			world.count.clones++;
			site_start(last);
		}
	}
}

/* The hours in between are skipped, as if all machines were suspended. */
static void skip_hours(struct site *s)
{
	static const uint64_t pauses[] = { MINUTE, 2 * HOUR, 2 * HOUR, 26 * HOUR, 26 * HOUR, 40 * DAY };

	(void)s;
	if (world_chance(700))
		process_run_until(world.now + 30 * world.has.latency);
	world_advance(world.now + pauses[world_below(ARRAY_LEN(pauses))]);
	world_say("time has passed");
}

/* --- the storage -------------------------------------------------------------------------------------------------- */

static void reject_requests(struct site *s)
{
	uint64_t until = world.now + dice_spread(&world.dice, 5 * SECOND);

	(void)s;
	if (world.has.failures > 0)
		*(world_chance(500) ? &world.bucket.rejects_puts_until : &world.bucket.rejects_deletes_until) = until;
}

/* The quota is about what the bucket has.  It lasts until it is raised. */
static void change_quota(void)
{
	uint64_t bytes = storage_bytes(&world.bucket);

	world.bucket.quota = world.bucket.quota > 0 ? 0 : 1 + bytes / 2 + world_below(bytes / 2 + 5000);
	world_say("the bucket has %" PRIu64 " bytes, and the quota %" PRIu64, bytes, world.bucket.quota);
}

/* Such names are left by editors, by programs that synchronize files, and by people. */
static void add_foreign_file(struct site *s)
{
	static const char *const endings[] = { ".bak", "~", " (1)", ".partial", "-copy" };
	const struct object *near;
	struct object o = { .data = BYTES_LIT("foreign"), .is_foreign = true };

	(void)s;
	if (world.bucket.n == 0)
		return;
	near = &world.bucket.v[world_below(world.bucket.n)];
	if (world_chance(500)) {
		o.name = mem_fmt("%s%s", near->name, endings[world_below(ARRAY_LEN(endings))]);
		o.data = near->data;
	} else {
		const char *slash = strrchr(near->name, '/');

		o.name = mem_fmt("%.*s%s", slash != NULL ? (int)(slash + 1 - near->name) : 0, near->name, world_chance(500) ? "README" : "Thumbs.db");
	}
	world_say("a foreign file appears: %s", o.name);
	world.count.foreign_files++;
	storage_put(&world.bucket, &o);
}

static void spoil(struct object *o)
{
	uint8_t *data = mem_copy(o->data.p, o->data.n);
	uint64_t how = world_below(4);

	world_say("%s is %s", o->name, (const char *[]){ "lost", "changed", "cut", "moved to a cold class" }[how]);
	o->data.p = data;
	o->is_spoiled = true;
	if (how == 0)
		storage_remove(&world.bucket, o->name);
	else if (how == 1 && o->data.n > 0)
		data[world_below(o->data.n)] ^= (uint8_t)(1 + world_below(255));
	else if (how == 2)
		o->data.n /= 2;
	else
		o->is_cold = true;
}

/* It hits a data object that the manifest names. */
static void damage(struct site *s)
{
	struct object *chosen = NULL;
	struct archive a;
	struct rows r;
	size_t n = 0;

	if (!world.has.damage || s->level < FORMAT_LEVEL_MANIFEST)
		return;
	judge_open(&a, s);
	r = rows_begin(&a, "t/");
	while (rows_next(&r)) {
		char *name = mem_fmt("%s/%s", a.id, r.row.object != NULL ? r.row.object : "");
		struct object *o = storage_find(&world.bucket, name);

		if (o != NULL && r.row.sum != 0 && world_below(++n) == 0)
			chosen = o;
		free(name);
	}
	rows_end(&r);
	archive_close(&a);
	if (chosen == NULL)
		return;
	world.damaged = world.now;
	world.count.damages++;
	spoil(chosen);
}

bool __real_manifest_weigh(struct manifest *m);

/* The manifests of a history are too small to get pages by themselves. */
WRAP(bool, manifest_weigh, struct manifest *m)
{
	return __real_manifest_weigh(m) || (world.has.pages && world_chance(200));
}

/* Of the objects in this directory of the cluster's folder, any one whose name is after `after`.  NULL: there is none. */
static struct object *any_object(const struct site *s, const char *dir, const char *after)
{
	char timeline[HOME_TIMELINE_BYTES], *prefix;
	struct object *chosen = NULL;
	size_t n = 0;

	site_timeline(s, timeline);
	prefix = mem_fmt("%s/%s", timeline, dir);
	for (struct object *o = world.bucket.v; o < world.bucket.v + world.bucket.n; o++)
		if (!o->is_foreign && bytes_starts(bytes_str(o->name), bytes_str(prefix)) && strcmp(o->name, after) > 0 &&
		    world_below(++n) == 0)
			chosen = o;
	free(prefix);
	return chosen;
}

/*
 * A page has a second copy, and only the newest commit counts.  So this is no excuse for anything.  Two commits stay,
 * because a writer that finds nothing but its own rightly reports that the archive has vanished.
 */
static void damage_manifest(struct site *s)
{
	struct commit_listing commits;
	struct object *o = any_object(s, PAGE_DIR, ""), *twin = NULL;
	struct archive a;

	if (o != NULL) {
		char *name = mem_str(o->name);

		name[strlen(name) - 1] ^= 'a' ^ 'b';
		twin = storage_find(&world.bucket, name);
		free(name);
	}
	if (twin != NULL && !twin->is_spoiled) {
		world.count.spoiled_pages++;
		spoil(o);
	}
	judge_open(&a, s);
	if (commit_list(&a, true, &commits) == REPO_OK && commits.n > 2 &&
	    (o = any_object(s, COMMIT_DIR, commit_name(&a, commits.v[0].serial))) != NULL) {
		world.count.spoiled_commits++;
		spoil(o);
	}
	free(commits.v);
	archive_close(&a);
}

/* The newest commit is damaged, so the archive goes back to an earlier one. */
static void lose_rows(struct site *s)
{
	struct commit_listing commits;
	struct archive a;

	judge_open(&a, s);
	if (commit_list(&a, true, &commits) == REPO_OK && commits.n >= COMMIT_KEPT / 2) {
		struct object *o = storage_find(&world.bucket, commit_name(&a, commits.v[0].serial));
		uint8_t *data = mem_copy(o->data.p, o->data.n);

		world_say("%s, the newest, is changed", o->name);
		data[world_below(commit_object(o->data).n)] ^= (uint8_t)(1 + world_below(255));
		o->data.p = data;
		world.damaged = world.now;
		world.count.lost_rows++;
	}
	free(commits.v);
	archive_close(&a);
}

static void trouble_manifest(struct site *s)
{
	if (world.has.quota && world_chance(world.bucket.quota > 0 ? 120 : 60))
		change_quota();
	if (world.has.pages && world_chance(150))
		damage_manifest(s);
	if (world.has.pages && world.has.damage && world_chance(40))
		lose_rows(s);
}

static void copy_bucket(struct site *s)
{
	(void)s;
	if (!world.has.copies)
		return;
	replica_copy_some();
	if (world_chance(400))
		replica_recover(world_chance(200));
}

/* --- the course of events ----------------------------------------------------------------------------------------- */

void operator_act(void)
{
	static const struct {
		unsigned weight;
		void (*act)(struct site *s);
	} acts[] = {
		{ 14, push },          { 4, follow },         { 6, snapshot },        { 6, back_up },
		{ 12, prune },         { 2, delete_some_backup }, { 5, verify },      { 3, split },
		{ 2, recreate_table }, { 8, trim },           { 4, upgrade },         { 4, copy_cluster },
		{ 8, skip_hours },     { 2, reject_requests }, { 2, add_foreign_file }, { 4, damage },
		{ 6, copy_bucket },    { 8, judge_site },    { 4, restore },        { 1, push_often },
	};
	uint64_t total = 0, lot;
	struct site *s;
	size_t i = 0;

	do
		s = &world.site[world_below(world.sites)];
	while (!s->is_up);
	notice_fork(s);
	if (world.count.commits > 0)
		trouble_manifest(s);
	if (world.has.vanishing && s->level == FORMAT_LEVEL_MANIFEST && world.count.commands > 8 && world_chance(70))
		vanish_act();
	for (size_t k = 0; k < ARRAY_LEN(acts); k++)
		total += acts[k].weight;
	for (lot = world_below(total); lot >= acts[i].weight; i++)
		lot -= acts[i].weight;
	acts[i].act(s);
}

static int await(struct process *p)
{
	while (p->pid != 0) {
		if (p->wake_at > p->began + FINISH_LIMIT)
			world_fail("progress: %s does not end", p->argv[0]);
		process_run_until(p->wake_at);
	}
	return p->code;
}

static void must_succeed(struct process *p)
{
	if (await(p) != 0)
		world_fail("progress: without any fault, %s exits with %d", p->argv[0], p->code);
}

static void end_faults(void)
{
	world.has.deaths = world.has.stalls = world.has.failures = 0;
	world.bucket.rejects_puts_until = world.bucket.rejects_deletes_until = world.bucket.quota = 0;
	for (struct site *s = world.site; s < world.site + world.sites; s++)
		site_advance_transactions(s);
	for (struct process *p = world.process; p < world.process + PROCESSES_MAX; p++)
		p->wake_at = MIN(p->wake_at, world.now); /* those that have stalled go on */
	storage_land_late_requests(UINT64_MAX);
	process_run_until(world.now + 50 * world.has.latency);
	for (struct site *s = world.site; s < world.site + world.sites; s++) {
		kill_processes(s);
		site_advance_transactions(s);
	}
}

/* A clone may find only now that it has lost, which costs it an attempt. */
static void archive_everything(struct site *s)
{
	for (unsigned i = 0; i < 2 && world.has.clones; i++) {
		await(START(s, cmd_flush, "flush"));
		await(START(s, link_timeline, "agent"));
	}
	if (world.damaged > 0)
		await(start_verification(s, true));
	must_succeed(START(s, cmd_flush, "flush"));
}

void operator_finish(void)
{
	end_faults();
	judge_notices(world.site);
	world.is_calm = true;
	if (world.count.lost_rows > 0) /* a host deletes no garbage while it has the notice */
		vanish_delete_notices();
	if (vanish_end()) {
		must_succeed(start_verification(world.site, true));
		world.damaged = 0; /* so the judge excuses nothing */
	}
	for (struct site *s = world.site; s < world.site + world.sites; s++) {
		if (!s->is_up)
			continue;
		judge_site(s);
		archive_everything(s);
		judge_site(s);
		judge_present(s);
	}
	judge_owners();
	if (world.has.copies)
		replica_recover(true);
	if (world.has.clones || world.site->level < FORMAT_LEVEL_MANIFEST || world_chance(500))
		return;
	for (unsigned i = 0; i < 3; i++) { /* set the mark, raise `swept` to it, and delete */
		world_advance(world.now + 26 * HOUR);
		must_succeed(START(world.site, cmd_flush, "flush"));
		if (world.damaged == 0)
			must_succeed(start_prune(world.site, 0));
		else
			await(start_prune(world.site, 0));
	}
	judge_site(world.site);
	judge_garbage(world.site);
}
