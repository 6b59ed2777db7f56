/* owner: two copies of a cluster and one folder, in both formats.  Covers owner.c, claim.c, guard.c and succession.c. */
#include "t/unit/ddb-archive/folder/folder_bench.h"

#include "cmd/ddb-archive/legacy/legacy_heartbeat.h"
#include "cmd/ddb-archive/format/predecessor.h"
#include "cmd/ddb-archive/timeline/claim_row.h"
#include "cmd/ddb-archive/timeline/dispute.h"
#include "cmd/ddb-archive/timeline/guard.h"
#include "cmd/ddb-archive/timeline/owner.h"
#include "cmd/ddb-archive/timeline/succession.h"
#include "golden.h"

#define OWN "0123456789abcdef0123456789abcdef"
#define OTHER "00000000000000000000000000000abc"

/* The catalogue of a copy.  It rejects the write of a fork, so the copy stays as it was. */
struct copy {
	struct archive a;
	struct claim_row row;
	uint64_t interval_ms;
	bool dies;       /* after its next write to the catalogue */
	bool is_stopped; /* its commits are made without autoadmin */
	bool has_lost;   /* it has tried to fork */
	struct claim_fork fork; /* in that attempt */
};

static struct copy *running; /* the copy whose process is at work */

enum result claim_row_read(const struct archive *a, uint64_t patience_ms, struct claim_row *out)
{
	(void)a, (void)patience_ms;
	*out = running->row;
	return RESULT_OK;
}

enum result claim_row_replace(const struct archive *a, struct claim_row *row)
{
	(void)a;
	running->has_lost = strcmp(row->claim.timeline, OWN) != 0;
	running->fork = row->claim.fork;
	if (running->has_lost)
		return RESULT_UNAVAILABLE;
	CHECK_INT(row->version++, running->row.version);
	running->row = *row;
	return running->dies ? RESULT_UNAVAILABLE : RESULT_OK;
}

void claim_row_read_copy(const struct archive *a, struct claim_row *out)
{
	claim_row_read(a, 0, out);
}

static enum repo_result ask(struct archive *a, struct folder_attempt *attempt)
{
	return running->is_stopped ? owner_check_stopped(a, &attempt->base) : owner_ask(a, attempt, running->interval_ms);
}

static bool is_stopped(struct archive *a)
{
	(void)a;
	return true; /* the level is that of the cluster file */
}

static void start_process(struct copy *c, unsigned level)
{
	static const struct folder_guard guard = { ask, owner_check, is_stopped };

	c->a = process_begin(level);
	strcpy(c->a.id, OWN);
	strcpy(c->a.timeline, OWN);
	folder_set_guard(&c->a, &guard);
}

static struct copy original(unsigned level)
{
	struct copy c = { .interval_ms = 12000, .row.epoch = 1 };

	bench_open();
	start_process(&c, level);
	CHECK(claim_get(BYTES_NONE, OWN, &c.row.claim));
	return c;
}

static struct copy clone_of(const struct copy *c)
{
	struct copy clone = *c;

	start_process(&clone, c->a.cluster.level);
	return clone;
}

static int beat(struct copy *c)
{
	running = c;
	return folder_commit(&c->a, NULL, NULL);
}

/* Below format level 10 a copy that has lost only objects.  From then on it begins a timeline. */
static void check_that_only_one_goes_on(unsigned level, unsigned how, unsigned ahead)
{
	struct copy winner = original(level), loser;
	struct dispute d;

	if (how & 1)
		CHECK_INT(beat(&winner), 0);
	if (how & 2) {
		winner.dies = true;
		CHECK_INT(beat(&winner), DDB_EXIT_UNAVAILABLE);
		winner.dies = false;
	}
	loser = clone_of(&winner);
	if (how & 4) /* it is a copy of the memory, too */
		CHECK_INT(folder_refresh(&loser.a), 0);
	for (unsigned i = 0; i < ahead; i++)
		CHECK_INT(beat(&winner), 0);
	CHECK_INT(beat(&loser), level < 10 ? DDB_EXIT_REFUSED : DDB_EXIT_UNAVAILABLE);
	CHECK_INT(loser.has_lost, level >= 10);
	CHECK_INT(owner_check(&loser.a), level < 10 ? REPO_REFUSED : REPO_UNAVAILABLE);
	CHECK_INT(owner_check_stopped(&loser.a, NULL), REPO_REFUSED);
	CHECK_INT(beat(&winner), 0);
	if (level < 10)
		CHECK(dispute_find(&winner.a, &winner.row.claim, &d) == 0 && strcmp(d.folder, OWN) == 0);
	process_end(&winner.a);
	process_end(&loser.a);
	bench_close();
}

TEST(only_one_copy_goes_on_wherever_it_was_made_and_however_far_behind_the_other_is)
{
	file_stop_syncing();
	for (unsigned level = 9; level <= 11; level += 2)
		for (unsigned how = 0; how < 8; how++)
			for (unsigned ahead = 1; ahead < 8; ahead += 3)
				check_that_only_one_goes_on(level, how, ahead);
}

TEST(the_heartbeats_go_on_across_the_conversion_and_a_copy_from_before_it_has_lost)
{
	struct copy c = original(10), before;
	struct heartbeat newest;

	CHECK_INT(beat(&c), 0);
	before = clone_of(&c);
	c.a.cluster.level = 11;
	CHECK_INT(beat(&c), 0);
	CHECK(!c.has_lost && c.row.claim.n == 1);
	CHECK(beat(&before) != 0 && before.has_lost);
	CHECK(legacy_heartbeat_newest(&c.a, &newest) == REPO_OK && !claim_owns(&before.row.claim, &newest)); /* as 8a0c43c8 sees it */
	process_end(&c.a);
	process_end(&before.a);
	bench_close();
}

TEST(a_folder_that_is_lost_before_it_is_linked_passes_its_parent_on)
{
	for (int is_linked = 0; is_linked <= 1; is_linked++) {
		struct copy winner = original(11), loser;

		winner.row.claim.fork = (struct claim_fork){ OTHER, .end = 5 };
		loser = clone_of(&winner);
		CHECK_INT(beat(&winner), 0);
		if (is_linked)
			CHECK_INT(predecessor_link_relative(&winner.a, OTHER), 0);
		CHECK(beat(&loser) != 0 && loser.has_lost);
		CHECK_STR(loser.fork.parent, is_linked ? OWN : OTHER);
		CHECK_INT(loser.fork.end, is_linked ? 0 : 5);
		process_end(&winner.a);
		process_end(&loser.a);
		bench_close();
	}
}

TEST(a_commit_on_a_stopped_cluster_causes_no_fork_on_any_host)
{
	struct copy c = original(11), stopped;

	CHECK_INT(beat(&c), 0);
	stopped = clone_of(&c);
	stopped.is_stopped = true;
	running = &stopped;
	CHECK_INT(rows_put_head(&stopped.a, ITEM_EMPTY, "state/pruned"), 0);
	CHECK_INT(beat(&c), 0);
	CHECK(!c.has_lost && rows_get(&c.a, NULL, "state/pruned") == 0);
	CHECK_INT(beat(&stopped), DDB_EXIT_REFUSED); /* its copy of the claim is outdated now */
	process_end(&c.a);
	process_end(&stopped.a);
	bench_close();
}

TEST(a_start_delays_erasure_and_hides_who_the_original_is)
{
	struct copy c = original(11), clone;
	struct heartbeat newest;

	CHECK_INT(beat(&c), 0);
	CHECK_INT(c.row.claim.series[0].erase_ms, 0);
	clone = c;
	CHECK_INT(beat(&c), 0);
	CHECK_INT(folder_heartbeat(&c.a, &newest), REPO_OK);
	claim_fork(&clone.row.claim, OTHER, &newest, 2);
	CHECK(claim_is_original(&c.row.claim, &clone.row.claim.fork));
	c.row.epoch = 2;
	c.row.now_ms = 500;
	c.interval_ms = 100; /* a rival still has the old one */
	CHECK_INT(beat(&c), 0);
	CHECK_INT(c.row.claim.series[0].erase_ms, 25500);
	CHECK(!claim_is_original(&c.row.claim, &clone.row.claim.fork));
	process_end(&c.a);
	bench_close();
}

static struct heartbeat begin_series(struct claim *c, uint64_t random)
{
	return claim_find(c, claim_begin(c, &(struct claim_now){ .epoch = 1, .random = random }, true))->last;
}

TEST(repositories_that_begin_at_the_same_time_get_different_series)
{
	struct claim c = { .n = 0 };

	for (uint64_t random = 1; random < 3 * CLAIM_SERIES_MAX; random += 2) {
		const struct heartbeat one = begin_series(&c, random), other = begin_series(&c, random + 1);

		CHECK(one.series != other.series);
		CHECK(claim_owns(&c, &one) && claim_owns(&c, &other));
	}
}

TEST(attempts_on_an_unwritable_repository_displace_no_series)
{
	struct claim c = { .n = 0 };
	struct heartbeat in_use = begin_series(&c, 1);
	const struct heartbeat just_begun = begin_series(&c, 2);

	claim_advance(&c, in_use.series, &(struct claim_now){ .epoch = 1, .random = 3 });
	in_use = c.series[0].last;
	for (uint64_t random = 4; random < 3 * CLAIM_SERIES_MAX; random++)
		begin_series(&c, random);
	CHECK_INT(in_use.serial, 2);
	CHECK(claim_owns(&c, &in_use) && claim_owns(&c, &just_begun));
}

/* A successor at level 11 converts a folder of format 1 when it takes that over. */
TEST(a_predecessor_is_only_read_until_it_is_taken_over)
{
	static const unsigned levels[][2] = { { 9, 9 }, { 9, 11 }, { 11, 11 } };

	for (size_t i = 0; i < ARRAY_LEN(levels); i++) {
		struct copy c = original(levels[i][0]);
		struct archive successor = process_begin(levels[i][1]), old;
		enum succession_state state;
		char in_home[] = "";

		running = &c;
		CHECK_INT(rows_put_head(&c.a, ITEM_EMPTY, "backup/1/done"), 0);
		successor.dir = in_home;
		guard_open(&successor);
		old = predecessor_view(&successor, OWN);
		CHECK(succession_state(&successor, OWN, &state) == 0 && state == SUCCESSION_INHERITED);
		CHECK_INT(rows_delete(&old, "backup/1/done"), DDB_EXIT_REFUSED);
		CHECK_INT(succession_take_over(&successor, OWN, true), 0);
		CHECK(succession_state(&successor, OWN, &state) == 0 && state == SUCCESSION_TAKEN);
		CHECK_INT(rows_get(&old, NULL, "backup/1/done"), 0);
		CHECK_INT(rows_delete(&old, "backup/1/done"), 0);
		CHECK_INT(rows_get(&old, NULL, "backup/1/done"), DDB_EXIT_NEGATIVE);
		CHECK(beat(&c) == DDB_EXIT_REFUSED || c.has_lost);
		guard_close(&successor);
		process_end(&successor);
		process_end(&c.a);
		bench_close();
	}
}

static void add_head(struct buf *text, const char *name)
{
	struct buf raw = { 0 };
	struct bytes head;

	CHECK_INT(repo_get(bench.repo, name, &raw), REPO_OK);
	CHECK(object_open(buf_view(&raw), &head, NULL));
	golden_line(text, name, head);
	buf_fini(&raw);
}

TEST(the_formats_stay)
{
	const struct claim claim = { OWN, OTHER, { OWN, 1, 2, 3 }, 4, { { { 5, 6, 7, 8, "" }, 9, 10, 11, 12, 13, 14 } }, 1 };
	struct copy c = original(10);
	struct buf raw = { 0 }, text = { 0 };
	struct claim read;

	claim_put(&raw, &claim);
	golden_line(&text, "claim", buf_view(&raw));
	CHECK(claim_get(buf_view(&raw), OWN, &read) && read.n == 1 && read.series[0].erase_ms == 14);
	CHECK_STR(read.timeline, OTHER);
	CHECK(claim_get(buf_view(&raw), OTHER, &read) && read.n == 0); /* after a rescue */
	CHECK_INT(legacy_heartbeat_store(&c.a, &claim.series[0].last), REPO_OK);
	CHECK_INT(legacy_heartbeat_store(&c.a, &(struct heartbeat){ .serial = HEARTBEAT_TAKE_OVER, .successor = OTHER }), REPO_OK);
	add_head(&text, OWN "/owner/0000000000000006");
	add_head(&text, OWN "/owner/8000000000000000");
	CHECK(golden_same("t/golden/archive-timeline-v10.txt", &text));
	buf_fini(&raw);
	buf_fini(&text);
	process_end(&c.a);
	bench_close();
}

CHECK_MAIN(X(only_one_copy_goes_on_wherever_it_was_made_and_however_far_behind_the_other_is)
           X(the_heartbeats_go_on_across_the_conversion_and_a_copy_from_before_it_has_lost)
           X(a_folder_that_is_lost_before_it_is_linked_passes_its_parent_on)
           X(a_commit_on_a_stopped_cluster_causes_no_fork_on_any_host) X(a_start_delays_erasure_and_hides_who_the_original_is)
           X(repositories_that_begin_at_the_same_time_get_different_series)
           X(attempts_on_an_unwritable_repository_displace_no_series)
           X(a_predecessor_is_only_read_until_it_is_taken_over) X(the_formats_stay))
