/* Transactions in fewer rounds, over a fake of the nodes: in one phase, and without a pending row. */
#include "op_tx_client.h"

#include "base/fault.h"
#include "proto/format_level.h"

#define ONE PUT("one", "k0")
#define CAPACITY ",\"ReturnConsumedCapacity\":\"TOTAL\""
#define UNITS(kind, n) "{\"ConsumedCapacity\":[{\"TableName\":\"one\",\"CapacityUnits\":" n ",\"" kind "CapacityUnits\":" n "}]}"

static void set_up_at(unsigned level)
{
	set_up();
	item_build_item(&fake.build);
	item_build_name(&fake.build, BYTES_LIT(LEDGER_LEVEL)), item_build_u64(&fake.build, level);
	item_build_close(&fake.build);
	fake.ledger.table.definition = bytes_copy(item_build_view(&fake.build));
}

static void set_up_short(void)
{
	set_up_at(FORMAT_LEVEL_SHORT_TRANSACTIONS);
}

static bool says(const char *text)
{
	return memmem(fake.out.p, fake.out.n, text, strlen(text)) != NULL;
}

static bool has_state(const char *state)
{
	return bytes_is(attribute(fake.row[0].item, LEDGER_STATE).body, state);
}

static size_t idle_sessions(void)
{
	return fake.router.tx_sessions.n / LEDGER_ID_N;
}

static void die_at(const char *fault)
{
	CHECK_INT(fault_arm(fault), 0);
	write_items(ONE, TOKEN);
	refused(RESULT_UNKNOWN, "");
	CHECK(has_state(LEDGER_DEFERRED));
	CHECK_INT(fault_arm(NULL), 0);
}

static void let_row_age(void)
{
	change(&fake.row[0], LEDGER_DEFERRED, clock_wall_us() - OP_TX_STALE_US - 1000000, clock_wall_us() / 1000000 + 600);
}

TEST(an_earlier_level_has_four_rounds)
{
	set_up_at(FORMAT_LEVEL_SHORT_TRANSACTIONS - 1);
	for (int i = 0; i < 2; i++) {
		write_items(ONE, "");
		answered("{}");
		CHECK(fake.n_one_phase == 0 && fake.n_prepare == 1 && fake.sent_before_begun == 1);
	}
	tear_down();
}

TEST(one_partition_without_a_token_takes_one_message_and_one_session)
{
	set_up_short();
	for (uint64_t i = 1; i <= 3; i++) {
		write_items(ONE, CAPACITY);
		answered(UNITS("Write", "10.0"));
		CHECK_INT(fake.ncalls, 1);
		CHECK_INT(fake.record.attempt, i);
		CHECK_INT(idle_sessions(), 1);
	}
	tear_down();
}

TEST(a_token_keeps_its_meaning)
{
	set_up_short();
	write_items(ONE, TOKEN);
	answered("{}");
	CHECK(fake.n_ledger == 2 && fake.n_one_phase == 1 && fake.ncalls == 3 && has_state(LEDGER_COMMITTED));
	write_items(ONE, "");                            /* overwrites the session's record */
	write_items(ONE, TOKEN CAPACITY);
	answered(UNITS("Read", "4.0"));
	CHECK_INT(fake.ncalls, 1);
	write_items(PUT("two", "k0"), TOKEN);
	CHECK(says("IdempotentParameterMismatch"));
	write_items(ALL, TOKEN);
	CHECK(says("IdempotentParameterMismatch"));
	CHECK_INT(fake.n_commit, 0);
	CHECK_INT(fake.n_applied, 2);
	CHECK_INT(idle_sessions(), 1);
	tear_down();
}

TEST(a_refusal_frees_the_token)
{
	set_up_short();
	fake.refuse[0] = RESULT_CONDITION_FAILED;
	write_items(ONE, TOKEN);
	CHECK(says("[ConditionalCheckFailed]"));
	fake.refuse[0] = RESULT_OK;
	fake.commit_fails[0] = RESULT_DISK_FULL;
	write_items(ONE, TOKEN);
	refused(RESULT_DISK_FULL, "");
	fake.commit_fails[0] = RESULT_FENCED;
	write_items(ONE, TOKEN);
	refused(RESULT_UNAVAILABLE, "");
	CHECK(rows() == 0 && fake.n_applied == 0 && fake.n_prepare == 0 && idle_sessions() == 1);
	tear_down();
}

TEST(the_ledger_defers_to_the_group_after_a_death_behind_the_commit)
{
	set_up_short();
	die_at("tx.committed:EIO");
	CHECK_INT(idle_sessions(), 0);
	for (int i = 0; i < 2; i++) {
		write_items(ONE, TOKEN CAPACITY);
		answered(UNITS("Read", "4.0"));
		let_row_age();
	}
	fake.inquiry_fails = RESULT_UNAVAILABLE;
	write_items(ONE, TOKEN);
	refused(RESULT_UNKNOWN, "");
	CHECK_INT(fake.n_applied, 1);
	tear_down();
}

static bool outlives_window(void)
{
	uint64_t until_s, ledger_s = fake.begun_us / 1000000;

	return ledger_s > 0 && attr_u64(fake.row[0].item, LEDGER_UNTIL, UINT64_MAX, &until_s) && until_s > ledger_s + OP_TX_WINDOW_S;
}

TEST(the_first_token_of_a_router_holds_however_far_its_clock_is_behind)
{
	static const int64_t behind_s[] = { 30, 720, 400 * 86400 };

	for (size_t i = 0; i < 2 * ARRAY_LEN(behind_s); i++) {
		set_up_short();
		fake.ledger_ahead_us = behind_s[i / 2] * 1000000;
		fake.ledger_fails[0] = i % 2 ? RESULT_UNKNOWN : RESULT_OK;
		die_at("tx.committed:EIO");
		CHECK(outlives_window());
		fake.ledger_fails[0] = RESULT_OK;
		fake.router.ledger_clock = (struct ledger_clock){ 0 };
		write_items(ONE, TOKEN);
		answered("{}");
		CHECK_INT(fake.n_applied, 1);
		tear_down();
	}
}

TEST(a_new_router_that_finishes_a_transaction_keeps_its_token)
{
	set_up_short();
	fake.ledger_ahead_us = 720000000;
	for (size_t i = 0; i < ARRAY_LEN(fake.locked_us); i++)
		fake.locked_us[i] = clock_wall_us() + 720000000;
	CHECK_INT(fault_arm("tx.committed:EIO"), 0);
	write_items(ALL, TOKEN);
	CHECK_INT(fault_arm(NULL), 0);
	fake.router.ledger_clock = (struct ledger_clock){ 0 };
	write_items(ALL, TOKEN);
	answered("{}");
	CHECK(fake.n_ledger == 2 && outlives_window());
	tear_down();
}

TEST(nothing_is_committed_under_a_row_that_expires_too_early)
{
	set_up_short();
	fake.ledger_ahead_us = 720000000;
	fake.ledger_fails[1] = RESULT_DISK_FULL;
	write_items(ONE, TOKEN);
	CHECK(fake.refused != RESULT_OK && fake.n_one_phase == 0);
	tear_down();
}

TEST(an_attempt_that_died_before_its_commit_is_in_progress_and_then_replaced)
{
	set_up_short();
	die_at("tx.begun:EIO");
	write_items(ONE, TOKEN);
	CHECK(says("TransactionInProgressException"));
	CHECK_INT(fake.record.attempt, 0);
	let_row_age();
	write_items(ONE, TOKEN);
	answered("{}");
	CHECK(fake.n_inquire == 1 && fake.n_applied == 1 && has_state(LEDGER_COMMITTED));
	tear_down();
}

TEST(a_row_of_a_deleted_table_is_replaced_and_a_newer_table_is_not_guessed_at)
{
	set_up_short();
	die_at("tx.begun:EIO");
	fake.table[0].table.id--;
	write_items(ONE, TOKEN);
	CHECK(says("TransactionInProgressException"));
	fake.table[0].table.id += 2;
	write_items(ONE, TOKEN);
	answered("{}");
	CHECK(fake.n_inquire == 0 && fake.n_applied == 1);
	tear_down();
}

TEST(a_session_goes_on_only_when_the_ledger_has_the_outcome)
{
	set_up_short();
	fake.ledger_fails[1] = RESULT_OVERLOADED;
	write_items(ONE, TOKEN);
	answered("{}");
	CHECK(has_state(LEDGER_DEFERRED) && idle_sessions() == 0);
	clear_rows();
	fake.ledger_fails[1] = RESULT_OK;
	fake.router.tx_behind = OP_TX_BEHIND_MAX;
	write_items(ONE, TOKEN);
	answered("{}");
	CHECK(has_state(LEDGER_DEFERRED) && idle_sessions() == 0);
	fake.router.tx_behind = 0;
	tear_down();
}

TEST(a_lost_answer_is_asked_for_and_the_transaction_happens_once)
{
	for (int i = 0; i < 4; i++) {
		set_up_short();
		fake.commit_fails[0] = RESULT_UNKNOWN;
		fake.commit_drops = i & 1;
		write_items(ONE, i & 2 ? TOKEN : "");
		answered("{}");
		CHECK_INT(fake.n_inquire, 1);
		CHECK_INT(fake.n_applied, !fake.commit_drops);
		CHECK_INT(fake.n_commit, fake.commit_drops);
		CHECK(i & 2 ? has_state(LEDGER_COMMITTED) : rows() == 0);
		tear_down();
	}
	set_up_short();
	fake.commit_fails[0] = RESULT_UNKNOWN;
	fake.inquiry_fails = RESULT_UNAVAILABLE;
	write_items(ONE, TOKEN);
	refused(RESULT_UNKNOWN, "");
	CHECK(has_state(LEDGER_DEFERRED) && idle_sessions() == 0 && fake.n_prepare == 0);
	tear_down();
}

TEST(what_one_entry_cannot_do_takes_two_phases)
{
	struct buf items = { 0 };

	set_up_short();
	fake.commit_fails[0] = RESULT_NOT_SUPPORTED;
	write_items(ONE, TOKEN);
	answered("{}");
	CHECK(fake.n_one_phase == 1 && fake.n_commit == 1 && has_state(LEDGER_COMMITTED));
	tear_down();

	set_up_short();
	for (int i = 0; i < 40; i++) {                   /* the keys of group 50, which is then split */
		char text[8];
		uint8_t hash[KEY_HASH_N];

		snprintf(text, sizeof text, "%d", i);
		key_hash(fake.router.hasher, &(struct value){ .tag = ITEM_S, .body = bytes_str(text) }, 1, hash);
		if (hash[0] < 0x80)
			buf_fmt(&items, "%s" PUT("one", "%s"), items.n > 0 ? "," : "", text);
	}
	buf_u8(&items, 0);
	fake.splits = true;
	write_items((const char *)items.p, TOKEN);
	answered("{}");
	CHECK(fake.n_one_phase == 0 && fake.n_commit == 2 && idle_sessions() == 1);
	buf_fini(&items);
	tear_down();
}

TEST(no_row_is_pending_once_the_ledgers_time_is_known)
{
	set_up_short();
	write_items(ALL, "");
	CHECK_INT(fake.sent_before_begun, 1);
	for (int backwards = 0; backwards < 2; backwards++) {
		request("TransactWriteItems", "{\"TransactItems\":[" ALL "]}", backwards);
		answered("{}");
		CHECK_INT(fake.sent_before_begun, fake.n_prepare);
		CHECK(fake.n_ledger == 2 && rows() == 0);
		CHECK_INT(fake.n_commit, fake.n_prepare);
	}
	tear_down();
}

TEST(locks_are_removed_if_the_ledger_does_not_admit_the_attempt)
{
	set_up_short();
	write_items(ALL, TOKEN);
	fake.refuse[3] = RESULT_CONDITION_FAILED;        /* because the first request has changed the item */
	write_items(ALL, TOKEN);
	answered("{}");
	CHECK(fake.n_prepare > 1 && fake.n_finish == fake.n_prepare - 1 && fake.n_commit == 0);
	fake.refuse[3] = RESULT_OK;
	write_items(ALL, TOKEN);
	answered("{}");
	CHECK(fake.n_finish == fake.n_prepare && fake.n_commit == 0);
	tear_down();
}

static void set_up_with_ledgers_time(void)
{
	set_up_short();
	write_items(ALL, "");
	clear_rows();
}

static bool second_attempt_committed(void)
{
	return fake.n_commit > 0 && fake.n_finish == 2 * fake.n_commit && fake.n_prepare == fake.n_finish;
}

TEST(a_fenced_attempt_is_followed_by_another)
{
	for (int doubt = 0; doubt < 2; doubt++) {
		set_up_with_ledgers_time();
		fake.fenced = true;
		fake.ledger_fails[0] = doubt ? RESULT_UNKNOWN : RESULT_OK;
		write_items(ALL, TOKEN);
		answered("{}");
		CHECK(second_attempt_committed());
		tear_down();
	}
}

TEST(a_decision_whose_answer_is_lost_is_repeated)
{
	for (int drops = 0; drops < 2; drops++) {
		set_up_with_ledgers_time();
		fake.ledger_fails[0] = RESULT_UNKNOWN;
		fake.ledger_drops[0] = drops;
		write_items(ALL, TOKEN);
		answered("{}");
		CHECK(fake.n_ledger == 3 && fake.n_commit == fake.n_prepare);
		tear_down();
	}
}

TEST(locks_stay_while_a_decision_may_still_arrive)
{
	set_up_with_ledgers_time();
	die_at("tx.begun:EIO");
	fake.ledger_fails[0] = RESULT_UNKNOWN;
	write_items(ALL, TOKEN);
	refused(RESULT_UNKNOWN, "");
	CHECK(fake.n_prepare > 0 && fake.n_finish == 0);
	tear_down();
}

TEST(a_failed_condition_writes_nothing_to_the_ledger)
{
	set_up_with_ledgers_time();
	fake.refuse[3] = RESULT_CONDITION_FAILED;
	for (unsigned token = 0; token < 2; token++) {
		write_items(ALL, token ? TOKEN : "");
		CHECK(says("ConditionalCheckFailed") && fake.n_ledger == token && rows() == 0);
		CHECK(op_tx_ledger_safe_time(&fake.router) > 0);
	}
	tear_down();
}

TEST(a_ledger_that_is_away_is_waited_for_without_locks)
{
	set_up_with_ledgers_time();
	fake.ledger_fails[0] = RESULT_UNAVAILABLE;
	write_items(ALL, TOKEN);
	answered("{}");
	CHECK(second_attempt_committed() && fake.call[fake.n_commit].deadline_ms <= clock_ms() + 1000);
	fake.ledger_fails[0] = fake.ledger_fails[1] = RESULT_OVERLOADED;
	write_items(ALL, "");
	refused(RESULT_OVERLOADED, "");
	CHECK(fake.n_finish == fake.n_prepare && fake.n_commit == 0);
	tear_down();
}

TEST(marks_share_a_write_and_none_depends_on_another)
{
	for (unsigned gone = 0; gone < 2; gone++) {
		char token[64];

		set_up_with_ledgers_time();
		fake.hurries = true;
		for (unsigned i = 0; i < ROWS_MAX; i++) {
			snprintf(token, sizeof token, ",\"ClientRequestToken\":\"%u\"", i);
			write_items(i % 2 ? ONE : ALL, token);
		}
		CHECK(idle_sessions() == 0 && attr_number(fake.row[0].item, LEDGER_UNTIL) == 0);
		if (gone)
			set_row(&fake.row[0], BYTES_NONE);
		fake.hurries = false;
		fake.n_ledger = 0;
		pump(false);
		CHECK(gone || fake.n_ledger == 2);
		CHECK(rows() == ROWS_MAX - gone && idle_sessions() == ROWS_MAX / 2);
		for (const struct row *r = fake.row + gone; r < fake.row + ROWS_MAX; r++)
			CHECK(bytes_is(attribute(r->item, LEDGER_STATE).body, LEDGER_COMMITTED) && attr_number(r->item, LEDGER_UNTIL) > 0);
		tear_down();
	}
}

TEST(locks_of_a_dead_attempt_with_the_same_token_mean_in_progress)
{
	set_up_short();
	fake.refuse[0] = RESULT_CONFLICT;
	fake.same_token = true;
	write_items(ALL, TOKEN);
	CHECK(says("TransactionInProgressException") && rows() == 0 && fake.n_commit == 0);
	tear_down();
}

TEST(a_late_begin_revives_nothing)
{
	set_up_short();
	fake.late_begin = fake.ledger_cancels = fake.ledger_drops[0] = true;
	fake.ledger_fails[0] = RESULT_UNKNOWN;
	write_items(ALL, TOKEN);
	CHECK_INT(fake.n_commit, 0);
	CHECK_INT(fake.refused, RESULT_UNAVAILABLE);
	tear_down();
}

CHECK_MAIN(X(a_late_begin_revives_nothing)
	   X(an_earlier_level_has_four_rounds) X(one_partition_without_a_token_takes_one_message_and_one_session)
	   X(a_token_keeps_its_meaning) X(a_refusal_frees_the_token) X(the_ledger_defers_to_the_group_after_a_death_behind_the_commit)
	   X(a_new_router_that_finishes_a_transaction_keeps_its_token)
	   X(the_first_token_of_a_router_holds_however_far_its_clock_is_behind) X(nothing_is_committed_under_a_row_that_expires_too_early)
	   X(an_attempt_that_died_before_its_commit_is_in_progress_and_then_replaced)
	   X(a_row_of_a_deleted_table_is_replaced_and_a_newer_table_is_not_guessed_at)
	   X(a_session_goes_on_only_when_the_ledger_has_the_outcome) X(a_lost_answer_is_asked_for_and_the_transaction_happens_once)
	   X(what_one_entry_cannot_do_takes_two_phases) X(no_row_is_pending_once_the_ledgers_time_is_known)
	   X(a_ledger_that_is_away_is_waited_for_without_locks) X(locks_of_a_dead_attempt_with_the_same_token_mean_in_progress)
	   X(a_fenced_attempt_is_followed_by_another) X(a_decision_whose_answer_is_lost_is_repeated)
	   X(locks_stay_while_a_decision_may_still_arrive) X(a_failed_condition_writes_nothing_to_the_ledger)
	   X(marks_share_a_write_and_none_depends_on_another)
	   X(locks_are_removed_if_the_ledger_does_not_admit_the_attempt))
