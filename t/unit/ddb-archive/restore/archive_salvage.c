/* archive_salvage: which tables of a lost cluster come back, and as of when.  Covers cmd/ddb-archive/restore/salvage.c. */
#include "cmd/ddb-archive/restore/salvage.h"
#include "check.h"
#include "base/mem.h"

enum { AHEAD, BEHIND, OLD, KEPT, NEW, NAMELESS, TABLES };

/* Two followed tables; one with two backups, and an earlier one of its name; one that is followed only since 95; one without a definition. */
static struct salvage *planned(uint64_t time, bool apart)
{
	struct salvage *v = mem_new(TABLES * sizeof *v);

	v[AHEAD] = (struct salvage){ 1, mem_str("ahead"), 5, 10, 100, .followed = true };
	v[BEHIND] = (struct salvage){ 2, mem_str("behind"), 5, 10, 90, .followed = true };
	v[OLD] = (struct salvage){ 3, mem_str("kept"), 5, 10, 30, .followed = false };
	v[KEPT] = (struct salvage){ 4, mem_str("kept"), 40, 70, 99, mem_copy((uint64_t[]){ 50, 99 }, 2 * sizeof(uint64_t)), 2, .followed = false };
	v[NEW] = (struct salvage){ 5, mem_str("new"), 94, 95, 100, .followed = true };
	v[NAMELESS] = (struct salvage){ 6, NULL, UINT64_MAX, 10, 20, .followed = false };
	salvage_plan(v, TABLES, &(struct salvage_wish){ time, apart });
	return v;
}

#define IS(s, its_how, its_time) CHECK((s).how == (its_how) && (s).time == (its_time))

TEST(followed_tables_share_a_time_and_the_others_have_their_latest)
{
	struct salvage *v = planned(0, false);

	IS(v[AHEAD], SALVAGE_COMMON, 90);
	IS(v[BEHIND], SALVAGE_COMMON, 90);
	IS(v[OLD], SALVAGE_OWN, 30);
	IS(v[KEPT], SALVAGE_BACKUP, 99);
	IS(v[NEW], SALVAGE_OWN, 100);
	IS(v[NAMELESS], SALVAGE_NONE, 0);
	CHECK_STR(v[OLD].as, "kept-3");
	CHECK_STR(v[KEPT].as, "kept");
	salvage_free(v, TABLES);
	v = planned(0, true);
	IS(v[AHEAD], SALVAGE_OWN, 100);
	IS(v[BEHIND], SALVAGE_OWN, 90);
	salvage_free(v, TABLES);
}

TEST(no_table_is_later_than_the_time_that_is_asked_for)
{
	struct salvage *v = planned(60, false);

	IS(v[AHEAD], SALVAGE_COMMON, 60);
	IS(v[KEPT], SALVAGE_BACKUP, 50);
	IS(v[NEW], SALVAGE_LATER, 0);
	salvage_free(v, TABLES);
	v = planned(45, false);
	IS(v[KEPT], SALVAGE_NONE, 0);
	salvage_free(v, TABLES);
	v = planned(20, false);
	IS(v[OLD], SALVAGE_COMMON, 20);
	IS(v[KEPT], SALVAGE_LATER, 0);
	CHECK_STR(v[OLD].as, "kept");
	salvage_free(v, TABLES);
}

TEST(earlier_backups_are_tried_in_turn)
{
	struct salvage *v = planned(0, false);

	CHECK(salvage_fall_back(&v[KEPT]));
	IS(v[KEPT], SALVAGE_BACKUP, 50);
	CHECK(!salvage_fall_back(&v[KEPT]));
	salvage_free(v, TABLES);
}

CHECK_MAIN(X(followed_tables_share_a_time_and_the_others_have_their_latest) X(no_table_is_later_than_the_time_that_is_asked_for)
           X(earlier_backups_are_tried_in_turn))
