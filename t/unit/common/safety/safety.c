/* safety: what a partition has and serves without some replicas.  The members are A, B and C; D is no member. */
#include "safety/safety.h"

#include "check.h"

enum { A, B, C, D };
#define SET(replica) (1u << (replica))

static struct safety_partition part;

static void start(void)
{
	part = (struct safety_partition){ .n = 4 };
	for (unsigned i = A; i <= D; i++)
		part.replica[i] = (struct safety_replica){ .role = i == D ? SAFETY_NON_MEMBER : SAFETY_STORAGE_MEMBER,
			                                   .accepts = SAFETY_ALL,
			                                   .log_begins = 1,
			                                   .chosen = 700 };
}

static struct safety_verdict ask(enum safety_absence absence, unsigned without, unsigned successor)
{
	return safety_without(&part, (struct safety_question){ absence, without, successor });
}

static bool may_stop(unsigned replica)
{
	return ask(SAFETY_STOPS, SET(replica), 0).safe;
}

static enum safety_service serves(void)
{
	return ask(SAFETY_STOPS, 0, 0).before;
}

TEST(one_member_of_three_may_stop)
{
	start();
	CHECK(may_stop(A) && may_stop(D));
	CHECK(!ask(SAFETY_STOPS, SET(A) | SET(B), 0).safe);
	part.replica[B].accepts = SAFETY_NOTHING;
	CHECK(!may_stop(A) && may_stop(B) && may_stop(D));
}

TEST(a_member_without_room_is_no_substitute)
{
	for (enum safety_service room = SAFETY_READS; room < SAFETY_ALL; room++) {
		start();
		part.replica[C].accepts = room;
		CHECK_INT(serves(), SAFETY_ALL);
		CHECK(!may_stop(B) && may_stop(C));
		CHECK_INT(ask(SAFETY_STOPS, SET(B), 0).after, room);
	}
}

TEST(a_node_may_stop_if_all_disks_are_full_anyway)
{
	start();
	for (unsigned i = A; i <= C; i++)
		part.replica[i].accepts = SAFETY_DELETES;
	CHECK(may_stop(A));
	part.replica[C].accepts = SAFETY_READS;
	CHECK(!may_stop(A));
}

TEST(a_member_that_needs_a_snapshot_is_no_substitute_however_little_it_lags)
{
	start();
	part.replica[C].chosen = 690;
	part.replica[A].log_begins = 695;
	CHECK(may_stop(A));
	CHECK(!may_stop(B)); /* only the log of B continues that of C */
	part.replica[B].log_begins = 692;
	CHECK(!may_stop(A) && may_stop(C));
}

TEST(an_older_description_is_no_lag)
{
	start();
	part.replica[A].chosen = part.replica[B].chosen = 50000;
	CHECK(!safety_keeps_up(&part, 0, C));
	part.replica[C].age_ms = 1000;
	CHECK(safety_keeps_up(&part, 0, C));
}

TEST(members_without_rows_serve_nothing)
{
	start();
	for (unsigned i = A; i <= D; i++)
		part.replica[i].lacks = SAFETY_LACKS_ROWS;
	CHECK_INT(serves(), SAFETY_NOTHING);
}

TEST(the_rows_of_a_former_member_count_if_logs_continue_them)
{
	start();
	for (unsigned i = A; i <= C; i++)
		part.replica[i].lacks = SAFETY_LACKS_ROWS, part.replica[i].log_begins = 600;
	part.replica[D].chosen = 500;
	CHECK_INT(serves(), SAFETY_NOTHING);
	part.replica[C].log_begins = 501, part.replica[C].chosen = 599;
	CHECK_INT(serves(), SAFETY_ALL);
	CHECK(!may_stop(D));
	CHECK(!ask(SAFETY_GOES, SET(D), 0).safe);
}

TEST(a_partition_recovers_with_a_member_that_needs_a_snapshot_but_not_without_rows)
{
	start();
	part.replica[C].accepts = part.replica[D].accepts = SAFETY_NOTHING;
	part.replica[A].log_begins = 600;
	part.replica[B].chosen = 500;
	CHECK(serves() == SAFETY_NOTHING && safety_recovers(&part));
	part.replica[A].lacks = SAFETY_LACKS_ROWS;
	CHECK(!safety_recovers(&part));
	part.replica[D].accepts = SAFETY_ALL;
	CHECK(safety_recovers(&part));
	part.replica[B].accepts = SAFETY_NOTHING; /* a former member has no vote */
	CHECK(!safety_recovers(&part));
}

TEST(the_most_complete_replica_may_not_stop)
{
	start();
	part.replica[B].lacks = part.replica[C].lacks = SAFETY_LACKS_CHANGE_LOG;
	CHECK(!may_stop(A) && may_stop(B));
	CHECK_INT(ask(SAFETY_STOPS, SET(A), 0).lacks, SAFETY_LACKS_CHANGE_LOG);
	CHECK(may_stop(D));
	part.replica[A].lacks = SAFETY_LACKS_CHANGE_LOG;
	CHECK(!may_stop(D));
}

TEST(holes_keep_nodes_from_stopping_only_while_they_are_repaired)
{
	start();
	for (unsigned i = A; i <= C; i++)
		part.replica[i].lacks = SAFETY_LACKS_SOME_ROWS;
	CHECK(!may_stop(A));
	for (unsigned i = A; i <= C; i++)
		part.replica[i].lacks = SAFETY_LACKS_LOST_ROWS;
	CHECK(may_stop(A) && may_stop(D));
}

TEST(a_log_replica_stands_in_only_beside_two_with_rows_of_which_one_is_complete)
{
	start();
	part.replica[A].accepts = SAFETY_NOTHING;
	part.replica[B].lacks = SAFETY_LACKS_CHANGE_LOG;
	CHECK(ask(SAFETY_STOOD_IN, SET(A), 0).safe);
	part.replica[C].lacks = SAFETY_LACKS_LOG;
	CHECK(!ask(SAFETY_STOOD_IN, SET(A), 0).safe);
	part.replica[C].lacks = 0;
	part.replica[B].lacks = SAFETY_LACKS_ROWS;
	CHECK(!ask(SAFETY_STOOD_IN, SET(A), 0).safe);
}

TEST(a_replica_goes_only_if_all_members_that_stay_are_complete)
{
	for (unsigned lack = 1; lack <= SAFETY_LACKS_ROWS; lack *= 2) {
		if (lack == SAFETY_LACKS_LOST_ROWS)
			continue; /* see the next test */
		start();
		CHECK(ask(SAFETY_GOES, SET(A), SET(D)).safe);
		part.replica[C].lacks = lack;
		CHECK_INT(ask(SAFETY_GOES, SET(A), SET(D)).lacking, C);
		CHECK(!ask(SAFETY_GOES, SET(D), 0).safe);
		CHECK(ask(SAFETY_GOES_FORCED, SET(A), SET(D)).safe == (lack == SAFETY_LACKS_LOG));
		CHECK(ask(SAFETY_GOES, SET(C), SET(D)).safe);
	}
}

TEST(lost_rows_keep_only_a_former_member_with_an_older_copy)
{
	start();
	for (unsigned i = A; i <= D; i++)
		part.replica[i].lacks = SAFETY_LACKS_LOST_ROWS;
	CHECK(ask(SAFETY_GOES, SET(D), 0).safe);
	part.replica[A].has_older_rows = part.replica[D].has_older_rows = true;
	CHECK(ask(SAFETY_GOES, SET(A), SET(D)).safe);
	CHECK(!ask(SAFETY_GOES, SET(D), 0).safe && !ask(SAFETY_GOES_FORCED, SET(D), 0).safe);
}

TEST(the_last_report_of_a_member_that_is_down_proves_nothing)
{
	start();
	part.replica[C].accepts = SAFETY_NOTHING;
	CHECK(!ask(SAFETY_GOES, SET(D), 0).safe);
}

TEST(a_node_that_was_given_up_is_replaced_at_once)
{
	start();
	part.replica[A].accepts = SAFETY_NOTHING, part.replica[A].given_up = true;
	part.replica[C].lacks = SAFETY_LACKS_CHANGE_LOG;
	CHECK(ask(SAFETY_GOES, SET(A), SET(D)).safe);
}

TEST(the_successor_of_the_only_member_must_be_complete_and_have_room)
{
	start();
	part.replica[B].role = part.replica[C].role = SAFETY_NON_MEMBER;
	CHECK(ask(SAFETY_GOES, SET(A), SET(D)).safe);
	part.replica[D].accepts = SAFETY_DELETES;
	CHECK(!ask(SAFETY_GOES, SET(A), SET(D)).safe);
	part.replica[D].accepts = SAFETY_ALL;
	part.replica[D].lacks = SAFETY_LACKS_SYNC;
	CHECK_INT(ask(SAFETY_GOES, SET(A), SET(D)).lacking, D);
}

TEST(a_former_log_replica_may_have_the_only_unarchived_log)
{
	start();
	part.replica[D].lacks = SAFETY_LACKS_ROWS;
	CHECK(ask(SAFETY_GOES, SET(D), 0).safe);
	part.replica[C].lacks = SAFETY_LACKS_LOG;
	CHECK(!ask(SAFETY_GOES, SET(D), 0).safe);
}

CHECK_MAIN(X(lost_rows_keep_only_a_former_member_with_an_older_copy)
           X(one_member_of_three_may_stop) X(a_member_without_room_is_no_substitute)
           X(a_node_may_stop_if_all_disks_are_full_anyway)
           X(a_member_that_needs_a_snapshot_is_no_substitute_however_little_it_lags) X(an_older_description_is_no_lag)
           X(members_without_rows_serve_nothing) X(the_rows_of_a_former_member_count_if_logs_continue_them)
           X(a_partition_recovers_with_a_member_that_needs_a_snapshot_but_not_without_rows) \
	X(the_most_complete_replica_may_not_stop) X(holes_keep_nodes_from_stopping_only_while_they_are_repaired)
           X(a_log_replica_stands_in_only_beside_two_with_rows_of_which_one_is_complete)
           X(a_replica_goes_only_if_all_members_that_stay_are_complete)
           X(the_last_report_of_a_member_that_is_down_proves_nothing) X(a_node_that_was_given_up_is_replaced_at_once)
           X(the_successor_of_the_only_member_must_be_complete_and_have_room)
           X(a_former_log_replica_may_have_the_only_unarchived_log))
