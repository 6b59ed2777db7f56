/* rescue_verdict: what a rescue says of a transaction, and how partitions fit.  Covers cmd/ddb-node/rescue/rescue_verdict.c. */
#include "cmd/ddb-node/rescue/rescue_verdict.h"

#include "check.h"

#define LOCKED 1000u
#define LATE (LOCKED + RESCUE_VERDICT_RECENT_US + 1)

static enum rescue_verdict judge(bool open, uint64_t commit, bool may_lack, uint64_t logs_begin, uint64_t newest)
{
	return rescue_verdict_judge(&(struct rescue_verdict_tx){ true, open, commit, LOCKED }, may_lack, logs_begin, newest);
}

TEST(a_transaction_that_is_not_committed_is_listed_only_while_it_is_open)
{
	for (int may_lack = 0; may_lack < 2; may_lack++) {
		CHECK_INT(rescue_verdict_judge(&(struct rescue_verdict_tx){ .open = true }, may_lack, 0, 0), RESCUE_VERDICT_CANCELLED);
		CHECK_INT(rescue_verdict_judge(&(struct rescue_verdict_tx){ .open = false }, may_lack, 0, 0), RESCUE_VERDICT_PAST);
	}
}

TEST(a_committed_one_is_whole_if_no_group_may_lack_a_part)
{
	CHECK_INT(judge(true, LOCKED + 5, false, 0, LOCKED), RESCUE_VERDICT_WHOLE);
	CHECK_INT(judge(false, LOCKED + 5, false, 0, LOCKED), RESCUE_VERDICT_PAST);
}

TEST(it_is_torn_if_complete_logs_lack_its_latest_lock)
{
	CHECK_INT(judge(false, LOCKED + 2, true, LOCKED + 1, LATE), RESCUE_VERDICT_TORN);
	CHECK_INT(judge(true, LOCKED + 2, true, LOCKED + 2, LATE), RESCUE_VERDICT_UNPROVEN);
	CHECK_INT(judge(true, LOCKED + 1, true, 0, LATE), RESCUE_VERDICT_UNPROVEN);
	CHECK_INT(judge(true, 0, true, 0, LATE), RESCUE_VERDICT_UNPROVEN);
}

TEST(a_finished_one_is_unproven_only_while_it_is_recent)
{
	CHECK_INT(judge(false, LOCKED + 1, true, 0, LATE - 1), RESCUE_VERDICT_UNPROVEN);
	CHECK_INT(judge(false, LOCKED + 1, true, 0, LATE), RESCUE_VERDICT_PAST);
}

TEST(a_group_may_lack_a_part_unless_it_has_reached_the_commit)
{
	CHECK(rescue_verdict_may_lack(&(struct rescue_verdict_tx){ .commit = 7 }, 6));
	CHECK(!rescue_verdict_may_lack(&(struct rescue_verdict_tx){ .commit = 7 }, 7));
	CHECK(rescue_verdict_may_lack(&(struct rescue_verdict_tx){ .commit = 0 }, UINT64_MAX));
}

TEST(an_empty_key_is_the_beginning_as_low_and_the_end_as_high)
{
	const struct bytes m = BYTES_LIT("m"), none = BYTES_NONE;

	CHECK_INT(rescue_verdict_fit(NULL, none), RESCUE_VERDICT_ADJACENT);
	CHECK_INT(rescue_verdict_fit(NULL, m), RESCUE_VERDICT_GAP);
	CHECK_INT(rescue_verdict_fit(&m, m), RESCUE_VERDICT_ADJACENT);
	CHECK_INT(rescue_verdict_fit(&m, BYTES_LIT("ma")), RESCUE_VERDICT_GAP);
	CHECK_INT(rescue_verdict_fit(&m, BYTES_LIT("l")), RESCUE_VERDICT_OVERLAP);
	CHECK_INT(rescue_verdict_fit(&m, none), RESCUE_VERDICT_OVERLAP);
	CHECK_INT(rescue_verdict_fit(&none, m), RESCUE_VERDICT_OVERLAP);
	CHECK_INT(rescue_verdict_fit(&none, none), RESCUE_VERDICT_OVERLAP);
}

CHECK_MAIN(X(a_transaction_that_is_not_committed_is_listed_only_while_it_is_open)
X(a_committed_one_is_whole_if_no_group_may_lack_a_part)
X(it_is_torn_if_complete_logs_lack_its_latest_lock)
X(a_finished_one_is_unproven_only_while_it_is_recent)
X(a_group_may_lack_a_part_unless_it_has_reached_the_commit)
X(an_empty_key_is_the_beginning_as_low_and_the_end_as_high))
