/* replica: a second copy of the bucket, made in any order and without deletions, and recoveries from it. */
#include "archive.h"
#include "cli/report.h"
#include "cmd.h"
#include "folder/folder.h"
#include "folder/tables.h"
#include "pitr/history.h"
#include "proto/format_level.h"
#include "restore/restore.h"

static uint64_t recovered_to[TABLES_MAX]; /* by the recovery at hand; 0: that table was not restored */

static void copy_share(unsigned permille)
{
	for (const struct object *o = world.bucket.v; o < world.bucket.v + world.bucket.n; o++)
		if (!o->is_cold && world_chance(permille))
			storage_put(&world.replica, o);
}

/* In format 1 nothing names the objects, so only whole copies are safe. */
void replica_copy_some(void)
{
	static const unsigned shares[] = { 300, 800, 950, 1000 };

	world_say("the bucket is copied");
	copy_share(world.count.commits == 0 ? 1000 : shares[world_below(ARRAY_LEN(shares))]);
}

/* The new cluster gets no table.  The judge takes the items instead. */
WRAP(int, restore_table, struct archive *a, const struct pitr *p, uint64_t time, const char *name, bool whole)
{
	const struct model_table *t = site_table(world.site, p->table.id);
	int code = judge_restore(a, p, t, time);

	(void)whole;
	world_say("table %" PRIu64 " is recovered as %s as of %" PRIu64 ": %d", t->id, name, time - BEGINNING, code);
	if (code == 0) {
		recovered_to[t - world.site->table] = time;
		world.count.recovered_tables++;
	}
	return code;
}

WRAP(int, report_flush, struct report *r)
{
	(void)r;
	return 0;
}

WRAP(int, report_end, struct report *r)
{
	(void)r;
	return 0;
}

static int run_recover(void)
{
	static struct site empty;
	char *name = mem_fmt("new-%" PRIu64, world.count.recoveries++), timeline[HOME_TIMELINE_BYTES];
	char *argv[] = { mem_str("recover"), mem_fmt("--home=%s", site_make_home(name, 2, "s3://copy", FORMAT_LEVEL_MANIFEST)), NULL, NULL };

	site_timeline(world.site, timeline);
	argv[2] = mem_fmt("--cluster=%s", timeline);
	empty = (struct site){ .level = FORMAT_LEVEL_MANIFEST, .claim.epoch = 1 };
	world.visited = &empty;
	world.recovered = (struct storage){ .order = world.bucket.order };
	for (size_t i = 0; i < world.replica.n; i++)
		storage_put(&world.recovered, &world.replica.v[i]);
	memset(recovered_to, 0, sizeof recovered_to);
	return cmd_recover(3, argv);
}

/* Exit code 0 says that nothing of the copy's newest manifest is left out. */
static void check_success(void)
{
	uint64_t common = 0, end = UINT64_MAX;
	struct folder_info info;
	struct coverage *all;
	struct archive a;
	size_t n;
	const char *home = site_make_home("copy", 1, "s3://copy", FORMAT_LEVEL_MANIFEST);

	if (archive_open(&a, &(struct archive_options){ .home = home }) != 0 ||
	    folder_info(&a, &info) != 0 || tables_list(&a, &all, &n) != 0)
		world_fail("recovery: it has succeeded, although the manifest cannot be read");
	for (const struct coverage *c = all; c < all + n && !info.is_legacy; c++) {
		uint64_t time = recovered_to[site_table(world.site, c->table) - world.site->table];

		if (site_table(world.site, c->table)->dropped == 0 && c->floor > 0 && time == 0)
			world_fail("recovery: it has succeeded without table %" PRIu64, c->table);
		if (c->followed && c->floor > 0)
			end = MIN(end, MIN(history_latest(c), coverage_merge_intents(c).common));
	}
	for (const struct coverage *c = all; c < all + n && !info.is_legacy; c++) {
		uint64_t time = recovered_to[site_table(world.site, c->table) - world.site->table];

		if (!c->followed || time == 0 || c->floor > end || c->ranges > 0)
			continue;
		if (common > 0 && time != common)
			world_fail("recovery: it has succeeded, but table %" PRIu64 " does not have the common time", c->table);
		common = time;
	}
	tables_free(all, n);
	archive_close(&a);
}

void replica_recover(bool completes)
{
	const struct site *s = world.site;
	int code;

	if (completes && s->level < FORMAT_LEVEL_MANIFEST) /* there, objects that should be gone lead to exit code 3 */
		world.replica.n = 0;
	if (completes)
		copy_share(1000);
	world_say("a new cluster recovers from the %s copy", completes ? "complete" : "partial");
	code = run_recover();
	world_say("recover exits with %d", code);
	world.count.incomplete_recoveries += code == DDB_EXIT_INCOMPLETE;
	if (code == 0)
		check_success();
	if (!completes || !world.is_calm || world.damaged > 0)
		return;
	if (code != 0)
		world_fail("recovery: from a complete copy, it exits with %d", code);
	for (size_t i = 0; i < s->tables; i++)
		if (s->table[i].dropped == 0 ? recovered_to[i] < MAX(s->table[i].acknowledged, 1)
		                             : recovered_to[i] > 0 && s->level == FORMAT_LEVEL_MANIFEST)
			world_fail("recovery: table %" PRIu64 " %s", s->table[i].id,
			           s->table[i].dropped == 0 ? "lacks its last writes" : "was dropped, and is back");
}
