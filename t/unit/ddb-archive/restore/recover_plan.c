/* recover_plan: which tables of a lost cluster come back, and as of when.  Covers cmd/ddb-archive/restore/recover_plan.c. */
#include "cmd/ddb-archive/restore/recover_plan.h"

#include <stdlib.h>

#include "check.h"
#include "base/mem.h"

/* Add a table with the next id.  The result is valid until the next call. */
static struct recover_plan_table *add(struct recover_plan *p, const char *name, uint64_t begins, uint64_t floor, uint64_t time, bool followed)
{
	struct recover_plan_table s = { name != NULL ? mem_str(name) : NULL, begins, .coverage = { p->n + 1, floor, time, .followed = followed } };

	MEM_PUSH(p->v, p->n, s);
	return &p->v[p->n - 1];
}

static void add_backup(struct recover_plan_table *s, uint64_t time)
{
	MEM_PUSH(s->backup, s->backups, time);
}

enum { AHEAD, BEHIND, OLD, KEPT, NEW, NAMELESS };

/* Two followed tables; one with two backups, and an earlier one of its name; one that is followed only since 95; one without a definition. */
static struct recover_plan planned(struct recover_plan p)
{
	add(&p, "ahead", 5, 10, 100, true);
	add(&p, "behind", 5, 10, 90, true);
	add(&p, "kept", 5, 10, 30, false);
	add_backup(add(&p, "kept", 40, 70, 99, false), 50);
	add_backup(&p.v[KEPT], 99);
	add(&p, "new", 94, 95, 100, true);
	add(&p, NULL, UINT64_MAX, 10, 20, false);
	CHECK(recover_plan_select(&p) == NULL);
	recover_plan_make(&p);
	return p;
}

#define PLANNED(...) planned((struct recover_plan){ __VA_ARGS__ })
#define IS(s, its_how, its_time) CHECK((s).how == (its_how) && (s).time == (its_time))

TEST(followed_tables_share_a_time_and_the_others_have_their_latest)
{
	struct recover_plan p = PLANNED(.dropped = true);

	IS(p.v[AHEAD], RECOVER_PLAN_COMMON_TIME, 90);
	IS(p.v[BEHIND], RECOVER_PLAN_COMMON_TIME, 90);
	IS(p.v[OLD], RECOVER_PLAN_OWN_TIME, 30);
	IS(p.v[KEPT], RECOVER_PLAN_BACKUP, 99);
	IS(p.v[NEW], RECOVER_PLAN_OWN_TIME, 100);
	IS(p.v[NAMELESS], RECOVER_PLAN_NONE, 0);
	CHECK_STR(p.v[OLD].as, "kept-3");
	CHECK_STR(p.v[KEPT].as, "kept");
	recover_plan_fini(&p);
	p = PLANNED(.apart = true);
	IS(p.v[AHEAD], RECOVER_PLAN_OWN_TIME, 100);
	IS(p.v[BEHIND], RECOVER_PLAN_OWN_TIME, 90);
	IS(p.v[OLD], RECOVER_PLAN_DROPPED, 0);
	recover_plan_fini(&p);
}

TEST(no_table_is_later_than_the_time_that_is_asked_for)
{
	struct recover_plan p = PLANNED(.time = 60);

	IS(p.v[AHEAD], RECOVER_PLAN_COMMON_TIME, 60);
	IS(p.v[KEPT], RECOVER_PLAN_BACKUP, 50);
	IS(p.v[NEW], RECOVER_PLAN_CREATED_LATER, 0);
	recover_plan_fini(&p);
	p = PLANNED(.time = 45);
	IS(p.v[KEPT], RECOVER_PLAN_NONE, 0);
	recover_plan_fini(&p);
	p = PLANNED(.time = 20);
	IS(p.v[OLD], RECOVER_PLAN_COMMON_TIME, 20);
	IS(p.v[KEPT], RECOVER_PLAN_CREATED_LATER, 0);
	CHECK_STR(p.v[OLD].as, "kept");
	recover_plan_fini(&p);
}

TEST(earlier_backups_are_tried_in_turn)
{
	struct recover_plan p = PLANNED(.time = 0);

	CHECK(recover_plan_fall_back(&p.v[KEPT]));
	IS(p.v[KEPT], RECOVER_PLAN_BACKUP, 50);
	CHECK(!recover_plan_fall_back(&p.v[KEPT]));
	recover_plan_fini(&p);
}

TEST(a_dropped_table_comes_back_if_it_existed_at_that_time_or_is_asked_for)
{
	char *names[] = { (char[]){ "gone" } };
	const struct { struct recover_plan p; uint64_t time; } cases[] = {
		{ { .time = 0 }, 0 }, { { .time = 50 }, 0 }, { { .time = 49 }, 45 }, { { .time = 20 }, 20 },
		{ { .dropped = true }, 45 }, { { .names = names, .names_n = 1 }, 45 },
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		struct recover_plan p = cases[i].p;

		add(&p, "gone", 5, 10, 45, false)->coverage.dropped = 50;
		add(&p, "live", 5, 10, 100, true);
		CHECK(recover_plan_select(&p) == NULL);
		recover_plan_make(&p);
		CHECK_INT(p.v->time, cases[i].time);
		CHECK_INT(p.v->how == RECOVER_PLAN_DROPPED, cases[i].time == 0);
		CHECK_STR(p.v->as, "gone");
		recover_plan_fini(&p);
	}
}

TEST(a_name_means_its_newest_table_and_an_earlier_one_needs_its_id)
{
	struct recover_plan p = PLANNED(.names = (char *[]){ (char[]){ "kept" } }, .names_n = 1);

	CHECK_INT(p.n, 2);
	IS(p.v[0], RECOVER_PLAN_DROPPED, 0);
	IS(p.v[1], RECOVER_PLAN_BACKUP, 99);
	recover_plan_fini(&p);
	p = PLANNED(.names = (char *[]){ (char[]){ "kept-3" } }, .names_n = 1);
	CHECK(p.n == 1 && p.v->time == 30 && strcmp(p.v->as, "kept-3") == 0);
	p.names = (char *[]){ (char[]){ "kept-4" } };
	CHECK_STR(recover_plan_select(&p), "kept-4");
	recover_plan_fini(&p);
}

TEST(a_table_that_lacks_objects_takes_the_others_back_unless_it_has_no_time_left)
{
	for (uint64_t time = 0; time <= 80; time += 80)
		for (uint64_t good = 0; good <= 40; good += 40) {
			struct recover_plan p = { .time = time };

			add(&p, "east", 5, 10, 100, true);
			add(&p, "west", 5, 10, 100, true);
			add(&p, "gone", 5, 10, 45, false)->coverage.dropped = 50;
			recover_plan_make(&p);
			recover_plan_exclude(&p.v[1], good);
			recover_plan_make(&p);
			IS(p.v[0], RECOVER_PLAN_COMMON_TIME, good > 0 ? good : time > 0 ? time : 100);
			IS(p.v[1], good > 0 ? RECOVER_PLAN_COMMON_TIME : RECOVER_PLAN_NONE, good);
			IS(p.v[2], good > 0 ? RECOVER_PLAN_COMMON_TIME : RECOVER_PLAN_DROPPED, good);
			recover_plan_fini(&p);
		}
}

TEST(a_time_in_a_gap_becomes_the_last_one_before_it)
{
	struct recover_plan p = { .time = 50 };

	coverage_exclude(&add(&p, "notes", 5, 10, 100, true)->coverage, &(struct coverage_range){ COVERAGE_GAP, 40, .to = 60 });
	recover_plan_make(&p);
	IS(p.v[0], RECOVER_PLAN_OWN_TIME, 40);
	p.time = 30;
	recover_plan_make(&p);
	IS(p.v[0], RECOVER_PLAN_COMMON_TIME, 30);
	recover_plan_fini(&p);
}

TEST(the_tables_of_each_folder_have_their_own_common_time)
{
	struct recover_plan p = { .time = 0 };

	strcpy(add(&p, "east", 5, 10, 50, true)->cluster, "old");
	strcpy(add(&p, "west", 5, 10, 55, true)->cluster, "old");
	add(&p, "new", 60, 70, 100, true);
	recover_plan_make(&p);
	CHECK(p.v[0].time == 50 && p.v[1].time == 50 && p.v[2].time == 100);
	recover_plan_fini(&p);
}

TEST(a_global_table_comes_from_its_peers_unless_it_was_dropped_or_is_to_be_plain)
{
	for (int plain = 0; plain < 2; plain++) {
		struct recover_plan p = { .plain = plain, .dropped = true };

		add(&p, "notes", 5, 10, 30, false)->global = true;
		add(&p, "notes", 40, 50, 90, false)->global = true;
		add(&p, "old", 5, 10, 20, false)->global = true;
		p.v[2].coverage.dropped = 21;
		recover_plan_make(&p);
		IS(p.v[0], RECOVER_PLAN_OWN_TIME, 30);
		IS(p.v[1], plain ? RECOVER_PLAN_OWN_TIME : RECOVER_PLAN_PEERS, plain ? 90 : 0);
		IS(p.v[2], RECOVER_PLAN_OWN_TIME, 20);
		CHECK_STR(p.v[1].as, "notes");
		recover_plan_fini(&p);
	}
}

TEST(a_promise_that_no_round_has_confirmed_for_all_tables_is_no_common_time)
{
	struct recover_plan p = { .time = 0 };

	add(&p, "east", 5, 10, 100, true)->whole = 95;
	add(&p, "west", 5, 10, 200, true);
	CHECK_INT(recover_plan_common_time(p.v, 2), 95);
	CHECK_INT(recover_plan_common_time(p.v, 1), 100);
	p.v[1].coverage.followed = false;
	p.v[1].recovery = true;
	CHECK_INT(recover_plan_common_time(p.v, 2), 95);
	recover_plan_fini(&p);
}

TEST(tables_that_no_round_has_listed_share_a_time_too)
{
	static const struct { uint64_t followed_until, time; } cases[] = { { 0, 104 }, { 90, 104 }, { 103, 103 } };

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		uint64_t until = cases[i].followed_until;
		struct recover_plan p = { .time = 0 };

		add(&p, "old", 5, 10, until, until > 0)->recovery = true;
		add(&p, "turned-off", 5, 20, 21, false)->recovery = true;
		add(&p, "east", 5, 100, 105, false)->recovery = true;
		add(&p, "west", 5, 101, 108, false)->recovery = true;
		p.v[3].whole = 104;
		recover_plan_make(&p);
		CHECK_INT(p.v[0].time, until);
		IS(p.v[1], RECOVER_PLAN_OWN_TIME, 21);
		IS(p.v[2], until == 90 ? RECOVER_PLAN_OWN_TIME : RECOVER_PLAN_COMMON_TIME, cases[i].time);
		IS(p.v[3], until == 90 ? RECOVER_PLAN_OWN_TIME : RECOVER_PLAN_COMMON_TIME, cases[i].time);
		recover_plan_fini(&p);
	}
}

TEST(a_table_that_the_last_round_has_left_out_holds_the_others_back_if_it_was_pushed_since)
{
	struct recover_plan p = { .dropped = true };

	add(&p, "east", 5, 10, 88, true)->recovery = true;
	add(&p, "west", 5, 10, 90, false)->recovery = true;
	p.v[1].whole = 85;
	add(&p, "turned-off", 5, 10, 79, false)->recovery = true;
	add(&p, "plain", 5, 10, 91, false);
	add(&p, "dropped", 5, 10, 92, false)->recovery = true;
	p.v[4].coverage.dropped = 93;
	recover_plan_follow(p.v, p.n);
	recover_plan_make(&p);
	IS(p.v[0], RECOVER_PLAN_COMMON_TIME, 85);
	IS(p.v[1], RECOVER_PLAN_COMMON_TIME, 85);
	IS(p.v[2], RECOVER_PLAN_OWN_TIME, 79);
	IS(p.v[3], RECOVER_PLAN_OWN_TIME, 91);
	IS(p.v[4], RECOVER_PLAN_OWN_TIME, 92);
	recover_plan_fini(&p);
}

CHECK_MAIN(X(tables_that_no_round_has_listed_share_a_time_too)
	   X(a_table_that_the_last_round_has_left_out_holds_the_others_back_if_it_was_pushed_since)
	   X(a_promise_that_no_round_has_confirmed_for_all_tables_is_no_common_time)
	   X(followed_tables_share_a_time_and_the_others_have_their_latest) X(no_table_is_later_than_the_time_that_is_asked_for)
	   X(a_dropped_table_comes_back_if_it_existed_at_that_time_or_is_asked_for)
	   X(a_name_means_its_newest_table_and_an_earlier_one_needs_its_id)
	   X(a_table_that_lacks_objects_takes_the_others_back_unless_it_has_no_time_left)
	   X(a_time_in_a_gap_becomes_the_last_one_before_it) X(the_tables_of_each_folder_have_their_own_common_time)
	   X(earlier_backups_are_tried_in_turn) X(a_global_table_comes_from_its_peers_unless_it_was_dropped_or_is_to_be_plain))
