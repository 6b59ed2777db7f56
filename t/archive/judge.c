/* judge: compares what the archive offers with the model.  Its requests take no time, and it writes nothing. */
#include "archive.h"
#include "data/attr.h"
#include "folder/commit.h"
#include "folder/folder.h"
#include "folder/last_commit.h"
#include "folder/rows.h"
#include "folder/tables.h"
#include "format/backup.h"
#include "format/chain.h"
#include "format/object.h"
#include "format/predecessor.h"
#include "pitr/history.h"
#include "timeline/claim.h"

#define SECONDS "%.6f"

static double seconds(uint64_t time)
{
	return time > BEGINNING ? (double)(time - BEGINNING) / SECOND : 0;
}

static bool has_unknown_damage(void)
{
	return world.damaged > 0 && world.damaged >= world.verified;
}

static void must_read(const struct archive *a, int code)
{
	if (code != 0)
		world_fail("manifest: it cannot be read: %s", archive_why(a, code));
}

void judge_open(struct archive *a, const struct site *s)
{
	static char *home;

	if (home == NULL)
		home = site_make_home("judge", 1, "s3://bucket", FORMAT_LEVEL_MANIFEST);
	if (archive_open(a, &(struct archive_options){ .home = home }) != 0)
		world_fail("setup: the judge cannot open the archive");
	site_timeline(s, a->timeline);
	memcpy(a->id, a->timeline, sizeof a->id);
}

/* A cluster that has lost its folder forks before it restores anything. */
static bool is_owner(struct archive *a, const struct site *s)
{
	char first[HOME_TIMELINE_BYTES];
	struct folder_info info;
	struct claim c;

	must_read(a, folder_info(a, &info));
	home_timeline_first(&a->cluster, first);
	if (claim_get(s->claim.state, first, &c) && claim_owns(&c, &info.head.heartbeat) && c.fork.parent[0] == '\0')
		return true;
	if (world.sites == 1)
		world_fail("owner: a cluster without any copy has lost its folder");
	return false;
}

/* --- items -------------------------------------------------------------------------------------------------------- */

static int note_item(void *arg, struct bytes item)
{
	uint64_t *restored = arg, value;
	unsigned key;

	if (!site_parse_item(item, &key, &value) || restored[key] != 0)
		world_fail("items: a restore gives an item twice, or one that nobody has written");
	restored[key] = value;
	return 0;
}

int judge_restore(struct archive *a, const struct pitr *p, const struct model_table *t, uint64_t time)
{
	uint64_t restored[KEYS] = { 0 }, expected[KEYS];
	int code = 0;

	for (size_t i = 0; i < p->groups && code == 0; i++)
		code = pitr_items(a, p, i, time, note_item, restored);
	site_items_at(t, time, expected);
	for (unsigned key = 0; key < KEYS && code == 0; key++)
		if (restored[key] != expected[key])
			world_fail("items: table %" PRIu64 " of %s as of " SECONDS ": key %u is %" PRIu64 ", and should be %" PRIu64,
			           t->id, a->id, seconds(time), key, restored[key], expected[key]);
	world.count.restores += code == 0;
	world.count.failed_restores += code != 0;
	return code;
}

static void must_restore(struct archive *a, const struct pitr *p, const struct model_table *t, uint64_t time, const char *what)
{
	int code = judge_restore(a, p, t, time);

	if (code != 0 && !has_unknown_damage())
		world_fail("offered: %s " SECONDS " of table %" PRIu64 " cannot be restored from %s: %s", what, seconds(time), t->id,
		           a->id, archive_why(a, code));
}

/* --- periods ------------------------------------------------------------------------------------------------------ */

static void check_time(struct archive *own, const struct model_table *t, uint64_t time)
{
	struct archive of = *own;
	uint64_t id = t->id;
	struct pitr p;

	must_read(own, history_find(&of, &id, time));
	must_read(own, pitr_table(&of, id, &p));
	if (coverage_range_at(&p.coverage, COVERAGE_CLOCK, time) == NULL) { /* a restore rejects the others */
		if (time < world.erased)
			judge_restore(&of, &p, t, time);
		else
			must_restore(&of, &p, t, time, "the time");
	}
	world.count.inherited_restores += predecessor_is_view(&of);
	pitr_fini(&p);
}

/* Its ends, and the moment of a change or the one before it. */
static void check_period(struct archive *a, const struct model_table *t, struct coverage_period period)
{
	uint64_t within = 0, n = 0;

	for (const struct change *c = t->change; c < t->change + t->changes; c++)
		if (c->time > period.from && c->time <= period.to && world_below(++n) == 0)
			within = c->time - world_below(2);
	check_time(a, t, period.from);
	check_time(a, t, period.to);
	if (within > 0)
		check_time(a, t, within);
}

static bool covers(const struct coverage_period *v, size_t n, uint64_t from, uint64_t to)
{
	for (size_t i = 0; i < n && from <= to; i++)
		if (v[i].from <= from && v[i].to >= from)
			from = v[i].to + 1;
	return from > to;
}

/* What the own folder has offered stays, until it is older than the retention period of some prune. */
static void check_nothing_is_lost(struct archive *a, struct model_table *t, bool is_comparable)
{
	struct coverage_period *v;
	struct coverage c;
	size_t n;

	must_read(a, tables_get(a, t->id, &c));
	n = coverage_periods(&c, COVERAGE_LOST, &v);
	for (const struct coverage_period *old = t->offered; is_comparable && old < t->offered + t->offers; old++)
		if (!covers(v, n, MAX(old->from, world.pruned), old->to))
			world_fail("kept: table %" PRIu64 " has lost times from " SECONDS " to " SECONDS "; it has " SECONDS " to " SECONDS,
			           t->id, seconds(MAX(old->from, world.pruned)), seconds(old->to), seconds(c.floor), seconds(c.time));
	for (const struct coverage_range *r = c.range; r < c.range + c.ranges; r++) {
		world.count.gaps += r->kind == COVERAGE_GAP;
		if (r->kind == COVERAGE_DAMAGE ? world.damaged == 0 && MIN(r->to, c.time) > world.erased
		                               : !world.has.gaps && !world.has.vanishing && world.damaged == 0 && world.sites == 1)
			world_fail("kept: without a fault, table %" PRIu64 " has a range of kind %d after " SECONDS " %s", t->id, r->kind,
			           seconds(r->from), r->why);
	}
	free(t->offered);
	t->offered = v;
	t->offers = n;
	coverage_fini(&c);
}

static void check_table(struct archive *a, struct model_table *t)
{
	struct coverage_period *v;
	size_t n;

	must_read(a, history_periods(a, t->id, &v, &n));
	for (size_t i = 0; i < n; i++)
		check_period(a, t, v[i]);
	free(v);
}

/* --- backups ------------------------------------------------------------------------------------------------------ */

/* Returns a bit for each of world.backup that the folder offers. */
static unsigned check_backups(struct archive *a, struct site *s)
{
	struct records all;
	unsigned offered = 0;

	must_read(a, backup_list(a, &all));
	for (const struct record *r = all.v; r < all.v + all.n; r++) {
		const struct model_table *t = site_table(s, attr_number(r->item, "Table"));
		uint64_t time = attr_number(r->item, "Time");
		struct pitr p;

		if (r->code != 0 || !bytes_is(object_bytes(r->item, "Status"), "AVAILABLE"))
			continue;
		for (size_t i = 0; i < world.backups; i++) {
			if (strcmp(world.backup[i].id, r->id) != 0)
				continue;
			offered |= 1u << i;
			if (time < world.backup[i].acknowledged)
				world_fail("backup: %s lacks a write that was acknowledged before its request", r->id);
		}
		if (attr_has(r->item, "OtherTimeline"))
			continue;
		if (t == NULL)
			world_fail("backup: %s is of a table that this cluster never had", r->id);
		if (pitr_table(a, t->id, &p) != 0)
			world_fail("offered: the table of the backup %s is not in the archive", r->id);
		must_restore(a, &p, t, time, "the backup as of");
		world.count.backup_restores++;
		pitr_fini(&p);
	}
	records_fini(&all);
	return offered;
}

static void check_all_backups(struct archive *a, struct site *s)
{
	unsigned offered = check_backups(a, s);
	struct predecessor_walk w = predecessor_walk_begin(a);

	while (predecessor_walk_next(&w))
		offered |= check_backups(&w.view, s);
	must_read(a, predecessor_walk_end(&w));
	for (size_t i = 0; i < world.backups && world.damaged == 0; i++)
		if (((s->backups & ~offered) >> i & 1) != 0 && !world.backup[i].is_deleted)
			world_fail("kept: the backup %s is not available", world.backup[i].id);
}

/* --- the checks --------------------------------------------------------------------------------------------------- */

void judge_site(struct site *s)
{
	struct archive a;

	world_say("the judge looks at site %u", s->number);
	judge_open(&a, s);
	if (is_owner(&a, s)) {
		for (struct model_table *t = s->table; t < s->table + s->tables; t++) {
			check_table(&a, t);
			check_nothing_is_lost(&a, t, strcmp(s->judged, a.id) == 0 && world.damaged == 0);
		}
		check_all_backups(&a, s);
		memcpy(s->judged, a.id, sizeof a.id);
	}
	archive_close(&a);
}

/* The process that has released the log is suspended meanwhile. */
void judge_release(struct site *s, const struct model_table *t, const struct partition *p)
{
	struct process *running = world.running;
	struct archive a;
	struct chain c;

	if (world.sites > 1 || world.count.vanishings > 0) /* its commit may be in an earlier timeline, or lost */
		return;
	if (world.count.lost_rows > 0) /* its commit may have been damaged since */
		return;
	world.running = NULL;
	judge_open(&a, s);
	must_read(&a, chain_load(&a, t->id, p->group, 0, &c));
	if (c.next < p->released && p->released > p->base + 1)
		world_fail("release: the log of %" PRIu64 " is released before slot %" PRIu64 ", and archived before %" PRIu64, p->group,
		           p->released, c.next);
	world.count.releases++;
	chain_fini(&c);
	archive_close(&a);
	world.running = running;
}

void judge_owners(void)
{
	for (const struct site *s = world.site; s < world.site + world.sites; s++)
		for (const struct site *other = world.site; other < s; other++)
			if (s->is_up && other->is_up && strcmp(s->judged, other->judged) == 0)
				world_fail("owner: the sites %u and %u both archive to %s", other->number, s->number, s->judged);
}

void judge_notices(const struct site *s)
{
	for (unsigned host = 0; host < HOSTS && world.sites == 1 && world.damaged == 0; host++) {
		struct archive a;

		if (archive_open(&a, &(struct archive_options){ .home = s->home[host] }) != 0)
			world_fail("setup: the judge cannot open the home of host %u", host);
		if (last_commit_lost_at(&a) > 0)
			world_fail("alarm: host %u reports that the archive has vanished", host);
		archive_close(&a);
	}
}

void judge_present(struct site *s)
{
	for (const struct model_table *t = s->table; t < s->table + s->tables; t++)
		if (t->dropped == 0 && (t->offers == 0 || t->offered[t->offers - 1].to < t->acknowledged))
			world_fail("progress: after a flush, table %" PRIu64 " cannot be restored to its last write", t->id);
}

void judge_garbage(struct site *s)
{
	struct row_list named = { .n = 0 };
	size_t commits = 0;
	struct archive a;
	struct rows r;

	judge_open(&a, s);
	r = rows_begin(&a, "%s", "");
	while (rows_next(&r))
		if (r.row.object != NULL)
			row_list_put(&named, &(struct manifest_row){ .key = r.row.object, .object = r.row.object });
	must_read(&a, rows_end(&r));
	for (const struct object *o = world.bucket.v; o < world.bucket.v + world.bucket.n; o++) {
		const char *name = o->name + strlen(a.id) + 1;

		if (o->is_foreign || strncmp(o->name, a.id, strlen(a.id)) != 0)
			continue;
		commits += bytes_starts(bytes_str(name), BYTES_LIT(COMMIT_DIR));
		if (bytes_starts(bytes_str(name), BYTES_LIT("t/")) && !row_list_find(&named, name, NULL))
			world_fail("garbage: %s is still there after three days", o->name);
	}
	if (commits > 2 * COMMIT_KEPT)
		world_fail("garbage: %zu commits are left", commits);
	row_list_fini(&named);
	archive_close(&a);
}
