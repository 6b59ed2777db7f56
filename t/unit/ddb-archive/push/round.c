/* round, census: which tables the manifest calls followed, or dropped.  A recovery gives only followed tables a common time. */
#include <limits.h>

#include "cmd/ddb-archive/push/round.h"
#include "cmd/ddb-archive/run/control_plane.h"
#include "access/access_client.h"
#include "proto/format_level.h"
#include "t/unit/ddb-archive/push/leader_fake.h"

static bool is_listed;                           /* among all tables */
static enum control_plane_presence presence;

int control_plane_each(struct archive *a, enum control_plane_tables which, int (*each)(void *arg, const char *name, uint64_t id), void *arg)
{
	(void)a;
	return is_listed && (recovery || which == CONTROL_PLANE_ALL) ? each(arg, "t", TABLE) : 0;
}

enum control_plane_presence control_plane_table(struct archive *a, const char *name, uint64_t id)
{
	(void)a;
	CHECK(strcmp(name, "t") == 0 && id == TABLE);
	return presence;
}

bool control_plane_is_up(struct archive *a)
{
	(void)a;
	return true;
}

enum result access_client_read(struct rpc *link, const struct cluster *c, uint64_t patience_ms, struct access_set *set, char why[ACCESS_WHY_MAX])
{
	(void)link, (void)c, (void)patience_ms, (void)set, (void)why;
	return RESULT_OK;
}

/* The first round of a new process.  on: when the table's recovery was turned on.  Returns the row that it leaves. */
static struct coverage first_round(uint64_t on, bool confirms)
{
	struct round r;

	since = on;
	round_init(&r, &bench);
	CHECK_INT(round_begin(&r), 0);
	if (r.tables != NULL)
		round_push(&r, &bench, r.tables, 0);
	CHECK_INT(round_commit(&r), 0);
	CHECK(r.tables == NULL || (r.tables->code == 0 && (r.tables->p.confirmed > 0) == confirms));
	round_fini(&r);
	return *row_of_table();
}

/* The table is followed, and restorable up to NOW + 1000. */
static void start(struct push *p)
{
	bench_open();
	bench.link = rpc_open(bench_dir, &bench.cluster);
	recovery = is_listed = true;
	since = 0;
	for (size_t i = 0; i < 2; i++) {
		fake[i] = (struct leader_fake){ .wall = NOW };
		append(&fake[i], 0);
	}
	*p = (struct push){ .restorable_time = 0 };
	CHECK_INT(push_begin(&bench, "t", p), 0);
	CHECK_INT(push_run(&bench, p), 0);
	fake[0].wall = fake[1].wall = NOW + 1000;
	CHECK(first_round(NOW, true).followed);
	fake[0].wall = fake[1].wall = NOW + 5000;
}

static void stop(struct push *p)
{
	push_end(p);
	rpc_close(bench.link);
	bench_close();
}

/* Partition 8 is locked since before the newest snapshot of partition 7. */
TEST(a_table_stays_followed_while_a_new_process_cannot_confirm_it)
{
	struct push p;

	start(&p);
	fake[1].locked = append(&fake[1], 0);
	fake[1].reads = UINT_MAX;
	append(&fake[0], NOW + 6000);
	p.chain[0].due = true;
	CHECK_INT(push_run(&bench, &p), 0);
	CHECK(first_round(NOW, false).followed);
	CHECK(first_round(NOW + HOUR, false).followed); /* the router's clock was ahead */
	stop(&p);
}

static void lose_log(void)
{
	append(&fake[1], 0);
	fake[1].trimmed = fake[1].chosen;
}

TEST(a_table_stays_followed_while_it_awaits_the_snapshot_after_a_gap)
{
	struct push p;

	start(&p);
	lose_log();
	CHECK(first_round(NOW, false).followed);
	stop(&p);
}

TEST(a_table_whose_recovery_begins_again_is_not_followed_until_its_snapshots)
{
	struct push p;

	start(&p);
	lose_log();
	CHECK(!first_round(NOW + 4000, false).followed);
	stop(&p);
}

TEST(a_table_without_recovery_is_not_followed)
{
	struct push p;

	start(&p);
	recovery = false;
	CHECK(!first_round(0, false).followed);
	stop(&p);
}

TEST(a_table_is_dropped_only_if_autoadmin_says_so_and_not_before_its_restorable_time)
{
	struct push p;
	uint64_t dropped;

	start(&p);
	is_listed = false;
	presence = CONTROL_PLANE_UNKNOWN;
	CHECK_INT(first_round(NOW, false).dropped, 0);
	presence = CONTROL_PLANE_PRESENT;
	CHECK_INT(first_round(NOW, false).dropped, 0);
	presence = CONTROL_PLANE_GONE;
	CHECK_INT(census_run(&bench), 0);
	dropped = row_of_table()->dropped;
	CHECK(dropped > NOW + 1000 && !row_of_table()->followed);
	CHECK_INT(first_round(NOW, false).dropped, dropped);
	stop(&p);
}

#define IN_BOTH_FORMATS \
	X(a_table_stays_followed_while_a_new_process_cannot_confirm_it) \
	X(a_table_stays_followed_while_it_awaits_the_snapshot_after_a_gap) \
	X(a_table_whose_recovery_begins_again_is_not_followed_until_its_snapshots) \
	X(a_table_without_recovery_is_not_followed) \
	X(a_table_is_dropped_only_if_autoadmin_says_so_and_not_before_its_restorable_time)

CHECK_MAIN(IN_BOTH_FORMATS
	bench.cluster.level = FORMAT_LEVEL_MANIFEST;
	IN_BOTH_FORMATS)
