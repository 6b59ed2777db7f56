/* round: which tables the shared restorable times call followed.  A recovery gives only those a common time. */
#include <limits.h>

#include "cmd/ddb-archive/push/round.h"
#include "cmd/ddb-archive/run/control_plane.h"
#include "cmd/ddb-archive/run/sentinel.h"
#include "t/unit/ddb-archive/push/leader_fake.h"

static bool has_recovery;

int control_plane_followed_tables(struct archive *a, int (*each)(void *arg, const char *name, uint64_t id), void *arg)
{
	(void)a;
	return has_recovery ? each(arg, "t", TABLE) : 0;
}

int control_plane_follow(struct archive *a, int (*each)(void *arg, const char *name, uint64_t id), void *arg)
{
	return control_plane_followed_tables(a, each, arg);
}

bool control_plane_is_up(struct archive *a)
{
	(void)a;
	return true;
}

void sentinel_advance(struct archive *a)
{
	(void)a;
}

/* The first round of a new process.  since: when the table's recovery was turned on.  Returns what it publishes. */
static struct restorable_time first_round(uint64_t since, bool confirms)
{
	struct restorable_time *v, published;
	struct round r;
	size_t n;

	round_init(&r, &bench);
	CHECK_INT(round_list(&r), 0);
	CHECK_INT(round_load(&r), 0);
	if (r.tables != NULL) {
		round_push(&r, &bench, r.tables, 0);
		CHECK_INT(r.tables->code, 0);
		CHECK_INT(r.tables->confirmed, confirms);
		r.tables->since = since;
	}
	CHECK_INT(round_publish(&r, false), 0);
	round_fini(&r);
	CHECK_INT(restorable_time_get(&bench, &v, &n), 0);
	assert(n == 1);
	published = v[0];
	free(v);
	return published;
}

/* The table is followed, and restorable up to NOW + 1000. */
static void start(struct push *p)
{
	bench_open();
	bench.link = rpc_open(bench_dir, &bench.cluster);
	has_recovery = true;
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
	has_recovery = false;
	CHECK(!first_round(0, false).followed);
	stop(&p);
}

CHECK_MAIN(X(a_table_stays_followed_while_a_new_process_cannot_confirm_it)
           X(a_table_stays_followed_while_it_awaits_the_snapshot_after_a_gap)
           X(a_table_whose_recovery_begins_again_is_not_followed_until_its_snapshots)
           X(a_table_without_recovery_is_not_followed))
