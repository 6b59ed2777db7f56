/* push_commit: what a push enters in a manifest, also if other processes have changed that meanwhile. */
#include "t/unit/ddb-archive/push/push_bench.h"

static uint64_t commits(void)
{
	struct folder_info folder;

	CHECK(folder_refresh(&bench) == 0 && folder_info(&bench, &folder) == 0);
	return folder.newest;
}

TEST(the_nodes_release_only_what_is_committed)
{
	struct push p;

	start_unarchived(&p);
	busy = true;
	CHECK_INT(push_stage(&bench, &p), 0);
	CHECK(p.chain[0].next > 2 && fake[0].released == 0 && row_of_table()->floor == 0);
	busy = false;
	CHECK_INT(push_commit(&bench, &p, NULL, NULL), 0);
	CHECK_INT(fake[0].released, p.chain[0].next);
	append(&fake[0], 0);
	CHECK_INT(push_stage(&bench, &p), 0);
	CHECK(fake[0].released < p.chain[0].next);
	stop(&p);
}

TEST(a_long_push_commits_and_releases_as_it_goes)
{
	struct push p;

	start(&p);
	for (int i = 0; i < 10; i++) {
		append(&fake[0], 0);
		CHECK_INT(push_stage(&bench, &p), 0);
	}
	CHECK(fake[0].released > 2 && announced() < NOW + 1000);
	check_unbroken(fake[0].released);
	stop(&p);
}

static int enter_record(struct archive *a, void *time)
{
	struct coverage row;

	CHECK(tables_get(a, TABLE, &row) == 0 && row.time >= *(uint64_t *)time && *(uint64_t *)time > 0);
	coverage_fini(&row);
	return rows_put_head(a, ITEM_EMPTY, "state/record");
}

TEST(the_first_backup_of_a_table_takes_one_commit_with_its_record_and_no_object_for_its_no_ops)
{
	uint64_t time, before;
	struct push p;

	start_unarchived(&p);
	push_end(&p);
	CHECK_INT(folder_commit(&bench, NULL, NULL), 0);
	before = commits();
	fake[0].wall = fake[1].wall = NOW + 1000;
	p = (struct push){ .edit = enter_record, .arg = &time };
	CHECK_INT(capture_table(&bench, "t", TABLE, &p, &time), 0);
	CHECK_INT(commits(), before + 1);
	CHECK_STR(keys_of(FORMAT_LEVEL_MANIFEST, "state/r"), "ecord");
	check_unbroken(3);
	CHECK(in_folder("test -e t") != 0);
	stop(&p);
}

TEST(segments_may_overlap_those_of_a_faster_process)
{
	for (int further = 0; further < 2; further++) {
		struct push p;

		start(&p);
		append(&fake[0], 0);
		if (!further)
			push_elsewhere(false);
		append(&fake[0], 0);
		CHECK_INT(push_stage(&bench, &p), 0);
		for (int i = 0; i < 2 * further; i++) {
			append(&fake[0], 0);
			push_elsewhere(false);
		}
		CHECK_INT(push_commit(&bench, &p, NULL, NULL), 0);
		check_unbroken(fake[0].chosen + 1);
		append(&fake[0], 0);
		push_at(&p, NOW + 2000);
		check_unbroken(fake[0].chosen + 1);
		stop(&p);
	}
}

static uint64_t append_commit(void)
{
	uint64_t time = append(&fake[0], 0);

	return fake[0].commit[fake[0].chosen] = time - 1;
}

/* A partition commits by itself during a long snapshot, and that commit has no proof. */
TEST(a_slower_process_adds_no_intent_for_the_commits_that_a_faster_one_has_entered)
{
	pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

	for (int further = 0; further < 2; further++) {
		uint64_t whole = UINT64_MAX;
		struct push_part part;
		struct push p;

		start(&p);
		part = (struct push_part){ &bench, &p, p.location.part, p.chain, .lock = &lock };
		append_commit();
		set_clocks(NOW + 2000);
		push_elsewhere(false);
		CHECK(coverage_merge_intents(row_of_table()).own == whole);
		set_clocks(NOW + 3000);
		if (further)
			whole = append_commit() - 1;
		CHECK_INT(push_part_log(&part, &(uint64_t){ 0 }), 0);
		CHECK_INT(push_commit_part(&part), 0);
		CHECK_INT(coverage_merge_intents(row_of_table()).own, whole);
		stop(&p);
	}
}

static int remove_table(struct archive *a, void *arg)
{
	(void)arg;
	CHECK_INT(rows_delete_all(a, "t/"), 0);
	return tables_delete(a, TABLE);
}

static int sweep(struct archive *a, void *serial)
{
	folder_set_swept(a, *(uint64_t *)serial);
	return 0;
}

TEST(a_first_push_enters_the_definition_again_if_prune_has_removed_it)
{
	for (int is_whole = 0; is_whole < 2; is_whole++) {
		struct push p;

		start_unarchived(&p);
		CHECK_INT(push_commit(&bench, &p, NULL, NULL), 0);
		CHECK_INT(push_stage(&bench, &p), 0);
		CHECK_INT(folder_commit(&bench, remove_table, NULL), 0);
		if (is_whole)
			CHECK_INT(push_commit(&bench, &p, NULL, NULL), 0);
		else
			CHECK_INT(push_commit_part(&(struct push_part){ &bench, &p, p.location.part, p.chain, .lock = NULL }), 0);
		CHECK_STR(keys_of(FORMAT_LEVEL_MANIFEST, "t/0000000000000005/def/"), "0000000000000001");
		stop(&p);
	}
}

TEST(the_floor_is_not_that_of_a_snapshot_which_another_has_displaced)
{
	struct push slow, fast = { .restorable_time = 0 };

	start_unarchived(&slow);
	CHECK_INT(push_stage(&bench, &slow), 0);
	set_clocks(NOW + 5000);
	CHECK_INT(push_begin(&bench, "t", &fast), 0);
	CHECK_INT(push_stage(&bench, &fast), 0);
	fast.confirmed = 0; /* as after the failure of a partition */
	CHECK_INT(push_commit(&bench, &fast, NULL, NULL), 0);
	CHECK_INT(push_commit(&bench, &slow, NULL, NULL), CHAIN_OUTDATED);
	CHECK_INT(push_run(&bench, &slow), 0);
	CHECK_INT(row_of_table()->floor, push_earliest(&fast));
	push_end(&fast);
	stop(&slow);
}

TEST(a_process_that_has_stood_still_gives_an_expired_table_no_times)
{
	struct push slow;

	start(&slow);
	CHECK_INT(push_stage(&bench, &slow), 0);
	put_coverage((struct coverage){ .dropped = NOW + 2000 });
	CHECK_INT(push_commit(&bench, &slow, NULL, NULL), 0);
	CHECK(row_of_table()->floor == 0 && row_of_table()->time == 0);
	stop(&slow);
}

TEST(nothing_is_entered_that_does_not_continue_the_manifest)
{
	enum { OLDER_COPY, REMOVED, SWEPT, CASES };

	for (int how = 0; how < CASES; how++)
		for (int idle = 0; idle < 2 - (how == SWEPT); idle++) {
			uint64_t time, released, next_commit;
			struct push p;

			start(&p);
			CHECK_INT(in_folder("cp -r commit older"), 0);
			append(&fake[0], 0);
			push_at(&p, NOW + 2000);
			if (!idle)
				append(&fake[0], 0);
			set_clocks(NOW + 3000);
			CHECK_INT(push_stage(&bench, &p), 0);
			next_commit = commits() + 1;
			if (how == OLDER_COPY)
				CHECK(in_folder("rm -r commit && mv older commit") == 0 && folder_refresh(&bench) == 0);
			else
				CHECK_INT(folder_commit(&bench, how == REMOVED ? remove_table : sweep, &next_commit), 0);
			time = announced();
			released = fake[0].released;
			CHECK_INT(push_commit(&bench, &p, NULL, NULL), CHAIN_OUTDATED);
			CHECK(announced() == time && fake[0].released == released);
			push_at(&p, NOW + 4000);
			CHECK(announced() == NOW + 4000 && row_of_table()->floor > 0 && count_gaps() == 0);
			CHECK_STR(keys_of(FORMAT_LEVEL_MANIFEST, "t/0000000000000005/def/"), "0000000000000001");
			check_unbroken(fake[0].chosen + 1);
			stop(&p);
		}
}

TEST(no_time_is_entered_over_the_gap_of_another_process)
{
	struct push p, other = { .log_only = true };

	start(&p);
	append(&fake[0], 0);
	CHECK_INT(push_stage(&bench, &p), 0);
	append(&fake[0], 0);
	fake[0].trimmed = fake[0].chosen;
	CHECK(push_begin(&bench, "t", &other) == 0 && push_run(&bench, &other) == 0);
	CHECK_INT(push_commit(&bench, &p, NULL, NULL), CHAIN_OUTDATED);
	CHECK(coverage_range_at(row_of_table(), COVERAGE_GAP, NOW + HOUR) != NULL);
	push_end(&other);
	stop(&p);
}

TEST(a_gap_that_another_process_has_closed_is_not_opened_again)
{
	struct push p;

	start(&p);
	append(&fake[0], 0);
	fake[0].trimmed = fake[0].chosen;
	p.log_only = true;
	push_at(&p, NOW + 2000);
	set_clocks(NOW + 3000);
	push_elsewhere(false);
	CHECK_INT(folder_refresh(&bench), 0);
	CHECK_INT(push_commit_gap(&(struct push_part){ &bench, &p, p.location.part, p.chain, .lock = NULL }, UINT64_MAX, &(uint64_t){ 0 }), CHAIN_OUTDATED);
	p.log_only = false;
	push_at(&p, NOW + 4000);
	CHECK(count_gaps() == 1 && row_of_table()->range->to < NOW + 4000);
	stop(&p);
}

TEST(of_two_first_pushes_the_later_commit_continues_the_earlier_one)
{
	struct push p;

	start_unarchived(&p);
	CHECK_INT(push_stage(&bench, &p), 0);
	append(&fake[0], 0);
	push_elsewhere(false);
	CHECK_INT(push_commit(&bench, &p, NULL, NULL), CHAIN_OUTDATED);
	append(&fake[0], 0);
	push_at(&p, NOW + 2000);
	CHECK_INT(p.chain[0].snapshot, 3);
	check_unbroken(4);
	stop(&p);
}

TEST(an_upload_from_before_the_archive_vanished_is_not_entered)
{
	struct push p;

	start_unarchived(&p);
	bench.home = bench_dir;
	CHECK_INT(folder_commit(&bench, NULL, NULL), 0);
	busy = true;
	CHECK_INT(push_stage(&bench, &p), 0);
	busy = false;
	CHECK(in_folder("rm -r commit t") == 0 && folder_refresh(&bench) == 0);
	CHECK(folder_commit(&bench, NULL, NULL) == 0 && folder_commit(&bench, NULL, NULL) == 0);
	CHECK_INT(push_commit(&bench, &p, NULL, NULL), CHAIN_OUTDATED);
	push_at(&p, NOW + 2000);
	CHECK(row_of_table()->floor > 0);
	bench.home = NULL;
	stop(&p);
}

static void split_off_child(void)
{
	uint64_t time = append(&fake[0], 0);

	split = (struct lineage){ 8, 7, time, fake[0].chosen, 0 };
	partitions = 2;
	fake[1] = fake[0];
	append(&fake[1], 0);
}

static void lose_next_entry(struct leader_fake *l)
{
	append(l, 0);
	l->trimmed = l->chosen;
}

TEST(the_gap_of_a_parent_lasts_until_its_child_has_a_snapshot)
{
	struct push p;

	partitions = 1;
	start(&p);
	lose_next_entry(&fake[0]);
	split_off_child();
	down = p.snapshot = true;
	for (int i = 0; i < 2; i++) { /* only the first of the parent's snapshots follows the gap */
		append(&fake[0], 0);
		CHECK_INT(push_run(&bench, &p), DDB_EXIT_UNAVAILABLE);
		CHECK_INT(p.chain[0].stored.snapshot, fake[0].chosen + 1);
	}
	down = p.snapshot = false;
	p.log_only = true;
	push_at(&p, NOW + 3000);
	CHECK(p.due && row_of_table()->range->to == COVERAGE_OPEN);
	p.log_only = false;
	append(&fake[1], 0);
	push_at(&p, NOW + 4000);
	CHECK(p.chain[1].snapshot_time >= NOW + 3000 && row_of_table()->range->to == p.chain[1].snapshot_time);
	stop(&p);
}

TEST(a_process_that_does_not_know_a_child_does_not_close_its_gap)
{
	struct push slow, other = { .log_only = true };

	partitions = 1;
	start(&slow);
	CHECK_INT(push_stage(&bench, &slow), 0);
	split_off_child();
	lose_next_entry(&fake[1]);
	CHECK(push_begin(&bench, "t", &other) == 0 && push_run(&bench, &other) == 0);
	CHECK_INT(push_commit(&bench, &slow, NULL, NULL), CHAIN_OUTDATED);
	CHECK(count_gaps() == 1 && row_of_table()->range->to == COVERAGE_OPEN);
	push_end(&other);
	stop(&slow);
}

TEST(a_child_begins_no_chain_of_its_own_once_its_parent_is_restorable)
{
	struct push first, second = { .chain = NULL };

	partitions = 1;
	start_unarchived(&first);
	CHECK_INT(push_stage(&bench, &first), 0);
	split_off_child();
	CHECK(push_begin(&bench, "t", &second) == 0 && push_stage(&bench, &second) == 0);
	CHECK_INT(push_commit(&bench, &first, NULL, NULL), 0);
	CHECK_INT(push_commit_part(&(struct push_part){ &bench, &second, second.location.part + 1, second.chain + 1, .lock = NULL }),
	          CHAIN_OUTDATED);
	push_end(&second);
	stop(&first);
}

CHECK_MAIN(bench.cluster.level = FORMAT_LEVEL_MANIFEST;
	X(an_upload_from_before_the_archive_vanished_is_not_entered)
	X(the_gap_of_a_parent_lasts_until_its_child_has_a_snapshot)
	X(a_process_that_does_not_know_a_child_does_not_close_its_gap)
	X(a_child_begins_no_chain_of_its_own_once_its_parent_is_restorable)
	X(the_nodes_release_only_what_is_committed)
	X(a_long_push_commits_and_releases_as_it_goes)
	X(the_first_backup_of_a_table_takes_one_commit_with_its_record_and_no_object_for_its_no_ops)
	X(segments_may_overlap_those_of_a_faster_process)
	X(a_slower_process_adds_no_intent_for_the_commits_that_a_faster_one_has_entered)
	X(a_first_push_enters_the_definition_again_if_prune_has_removed_it)
	X(the_floor_is_not_that_of_a_snapshot_which_another_has_displaced)
	X(a_process_that_has_stood_still_gives_an_expired_table_no_times)
	X(nothing_is_entered_that_does_not_continue_the_manifest)
	X(no_time_is_entered_over_the_gap_of_another_process)
	X(a_gap_that_another_process_has_closed_is_not_opened_again)
	X(of_two_first_pushes_the_later_commit_continues_the_earlier_one))
