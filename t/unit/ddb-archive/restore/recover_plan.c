/* recover_plan: which tables of a lost cluster come back, and as of when.  Covers cmd/ddb-archive/restore/salvage.c. */
#include "cmd/ddb-archive/restore/recover_plan.h"
#include "check.h"
#include "base/mem.h"

enum { AHEAD, BEHIND, OLD, KEPT, NEW, NAMELESS, TABLES };

/* Two followed tables; one with two backups, and an earlier one of its name; one that is followed only since 95; one without a definition. */
static struct recover_plan *planned(uint64_t time, bool apart)
{
	struct recover_plan *v = mem_new(TABLES * sizeof *v);

	v[AHEAD] = (struct recover_plan){ 1, mem_str("ahead"), 5, 10, 100, .followed = true };
	v[BEHIND] = (struct recover_plan){ 2, mem_str("behind"), 5, 10, 90, .followed = true };
	v[OLD] = (struct recover_plan){ 3, mem_str("kept"), 5, 10, 30, .followed = false };
	v[KEPT] = (struct recover_plan){ 4, mem_str("kept"), 40, 70, 99, mem_copy((uint64_t[]){ 50, 99 }, 2 * sizeof(uint64_t)), 2, .followed = false };
	v[NEW] = (struct recover_plan){ 5, mem_str("new"), 94, 95, 100, .followed = true };
	v[NAMELESS] = (struct recover_plan){ 6, NULL, UINT64_MAX, 10, 20, .followed = false };
	recover_plan_make(v, TABLES, &(struct recover_plan_options){ .time = time, .apart = apart });
	return v;
}

#define IS(s, its_how, its_time) CHECK((s).how == (its_how) && (s).time == (its_time))

TEST(followed_tables_share_a_time_and_the_others_have_their_latest)
{
	struct recover_plan *v = planned(0, false);

	IS(v[AHEAD], RECOVER_PLAN_COMMON_TIME, 90);
	IS(v[BEHIND], RECOVER_PLAN_COMMON_TIME, 90);
	IS(v[OLD], RECOVER_PLAN_OWN_TIME, 30);
	IS(v[KEPT], RECOVER_PLAN_BACKUP, 99);
	IS(v[NEW], RECOVER_PLAN_OWN_TIME, 100);
	IS(v[NAMELESS], RECOVER_PLAN_NONE, 0);
	CHECK_STR(v[OLD].as, "kept-3");
	CHECK_STR(v[KEPT].as, "kept");
	recover_plan_free(v, TABLES);
	v = planned(0, true);
	IS(v[AHEAD], RECOVER_PLAN_OWN_TIME, 100);
	IS(v[BEHIND], RECOVER_PLAN_OWN_TIME, 90);
	recover_plan_free(v, TABLES);
}

TEST(no_table_is_later_than_the_time_that_is_asked_for)
{
	struct recover_plan *v = planned(60, false);

	IS(v[AHEAD], RECOVER_PLAN_COMMON_TIME, 60);
	IS(v[KEPT], RECOVER_PLAN_BACKUP, 50);
	IS(v[NEW], RECOVER_PLAN_CREATED_LATER, 0);
	recover_plan_free(v, TABLES);
	v = planned(45, false);
	IS(v[KEPT], RECOVER_PLAN_NONE, 0);
	recover_plan_free(v, TABLES);
	v = planned(20, false);
	IS(v[OLD], RECOVER_PLAN_COMMON_TIME, 20);
	IS(v[KEPT], RECOVER_PLAN_CREATED_LATER, 0);
	CHECK_STR(v[OLD].as, "kept");
	recover_plan_free(v, TABLES);
}

TEST(earlier_backups_are_tried_in_turn)
{
	struct recover_plan *v = planned(0, false);

	CHECK(recover_plan_fall_back(&v[KEPT]));
	IS(v[KEPT], RECOVER_PLAN_BACKUP, 50);
	CHECK(!recover_plan_fall_back(&v[KEPT]));
	recover_plan_free(v, TABLES);
}

TEST(a_global_table_comes_from_its_peers_unless_it_was_dropped_or_is_to_be_plain)
{
	for (int plain = 0; plain < 2; plain++) {
		struct recover_plan *v = mem_new(3 * sizeof *v);

		v[0] = (struct recover_plan){ 1, mem_str("notes"), 5, 10, 30, .global = true };
		v[1] = (struct recover_plan){ 2, mem_str("notes"), 40, 50, 90, .global = true };
		v[2] = (struct recover_plan){ 3, mem_str("old"), 5, 10, 20, .global = true, .dropped = true };
		recover_plan_make(v, 3, &(struct recover_plan_options){ .plain = plain });
		IS(v[0], RECOVER_PLAN_OWN_TIME, 30);
		IS(v[1], plain ? RECOVER_PLAN_OWN_TIME : RECOVER_PLAN_PEERS, plain ? 90 : 0);
		IS(v[2], RECOVER_PLAN_OWN_TIME, 20);
		CHECK_STR(v[1].as, "notes");
		recover_plan_free(v, 3);
	}
}

TEST(a_promise_that_no_round_has_confirmed_for_all_tables_is_no_common_time)
{
	const struct recover_plan v[] = { { .restorable_time = 100, .common = 95, .followed = true }, { .restorable_time = 200, .followed = true } };

	CHECK_INT(recover_plan_common_time(v, 2), 95);
	CHECK_INT(recover_plan_common_time(v, 1), 100);
}

TEST(tables_that_no_round_has_listed_share_a_time_too)
{
	static const struct { uint64_t followed_until, time; } cases[] = { { 0, 104 }, { 90, 104 }, { 103, 103 } };

	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		uint64_t until = cases[i].followed_until;
		struct recover_plan *v = mem_new(4 * sizeof *v);

		v[0] = (struct recover_plan){ 1, mem_str("old"), 5, 10, until, .recovery = true, .followed = until > 0, .listed = true };
		v[1] = (struct recover_plan){ 2, mem_str("turned-off"), 5, 20, 21, .recovery = true };
		v[2] = (struct recover_plan){ 3, mem_str("east"), 5, 100, 105, .recovery = true };
		v[3] = (struct recover_plan){ 4, mem_str("west"), 5, 101, 108, .recovery = true, .common = 104 };
		recover_plan_make(v, 4, &(struct recover_plan_options){ .time = 0 });
		CHECK_INT(v[0].time, until);
		IS(v[1], RECOVER_PLAN_OWN_TIME, 21);
		IS(v[2], until == 90 ? RECOVER_PLAN_OWN_TIME : RECOVER_PLAN_COMMON_TIME, cases[i].time);
		IS(v[3], until == 90 ? RECOVER_PLAN_OWN_TIME : RECOVER_PLAN_COMMON_TIME, cases[i].time);
		recover_plan_free(v, 4);
	}
}

TEST(a_table_that_the_last_round_has_left_out_holds_the_others_back_if_it_was_pushed_since)
{
	for (int listed = 0; listed < 2; listed++) {
		struct recover_plan *v = mem_new(5 * sizeof *v);

		v[0] = (struct recover_plan){ 1, mem_str("east"), 5, 10, 100, .recovery = true, .followed = true, .listed = true };
		v[1] = (struct recover_plan){ 2, mem_str("west"), 5, 10, 90, .recovery = true, .listed = listed, .common = 85 };
		v[2] = (struct recover_plan){ 3, mem_str("turned-off"), 5, 10, 79, .recovery = true, .listed = listed };
		v[3] = (struct recover_plan){ 4, mem_str("plain"), 5, 10, 81, .listed = listed };
		v[4] = (struct recover_plan){ 5, mem_str("dropped"), 5, 10, 82, .recovery = true, .dropped = true };
		recover_plan_follow(v, 5, 80);
		recover_plan_make(v, 5, &(struct recover_plan_options){ .time = 0 });
		IS(v[0], RECOVER_PLAN_COMMON_TIME, 85);
		IS(v[1], RECOVER_PLAN_COMMON_TIME, 85);
		IS(v[2], RECOVER_PLAN_OWN_TIME, 79);
		IS(v[3], RECOVER_PLAN_OWN_TIME, 81);
		IS(v[4], RECOVER_PLAN_OWN_TIME, 82);
		recover_plan_free(v, 5);
	}
}

CHECK_MAIN(X(tables_that_no_round_has_listed_share_a_time_too)
	   X(a_table_that_the_last_round_has_left_out_holds_the_others_back_if_it_was_pushed_since)
	   X(a_promise_that_no_round_has_confirmed_for_all_tables_is_no_common_time)
	   X(followed_tables_share_a_time_and_the_others_have_their_latest) X(no_table_is_later_than_the_time_that_is_asked_for)
           X(earlier_backups_are_tried_in_turn) X(a_global_table_comes_from_its_peers_unless_it_was_dropped_or_is_to_be_plain))
