/* Transactions in one phase, on a node that is alone in its group. */
#include "tx_fixture.h"

#include "cmd/ddb-node/service/service_impl.h"
#include "cmd/ddb-node/store/system_row.h"

static unsigned commit(struct bench *b, uint64_t session, uint64_t attempt, struct buf *ops)
{
	struct buf out = { 0 };

	msg_put_tx_commit(&out, &(struct msg_tx_commit){ 1, 1, 1, session, attempt, buf_view(ops), 0 }, MSG_VERSION);
	ask(b, MSG_tx_commit, &out);
	buf_fini(ops);
	return prepared(b);
}

static unsigned put_both(struct bench *b, uint64_t session, uint64_t attempt, const char *v)
{
	struct buf ops = { 0 };

	add_op(&ops, MSG_OP_PUT, "k", v, NULL);
	add_op(&ops, MSG_OP_PUT, "l", v, NULL);
	return commit(b, session, attempt, &ops);
}

static unsigned inquire_at(struct bench *b, struct bytes low, uint64_t session, uint64_t attempt, bool cancel)
{
	struct buf out = { 0 };

	msg_put_tx_inquire(&out, &(struct msg_tx_inquire){ 1, 1, low, session, attempt, cancel }, MSG_VERSION);
	ask(b, MSG_tx_inquire, &out);
	return prepared(b);
}

static unsigned inquire(struct bench *b, uint64_t session, uint64_t attempt, bool cancel)
{
	return inquire_at(b, BYTES_NONE, session, attempt, cancel);
}

static unsigned sessions(struct bench *b)
{
	struct group *g = replica_find(b->n, 1);
	struct row_iter m;
	unsigned n = 0;
	uint64_t id;

	row_iter_open(&m, b->n, g, BYTES_NONE, BYTES_NONE, false, OVERLAY_NEWEST);
	while (row_iter_next(&m))
		n += system_row_kind(m.key, &id) == SYSTEM_ROW_SESSION;
	row_iter_close(&m);
	return n;
}

TEST(all_items_change_in_one_entry_and_none_is_locked)
{
	struct buf ops = { 0 };
	struct bench b;
	uint64_t before;

	start(&b);
	write_one(&b, MSG_OP_PUT, "gone", "old", NULL);
	write_one(&b, MSG_OP_PUT, "kept", "old", NULL);
	before = chosen(&b);
	add_op(&ops, MSG_OP_PUT, "new", "new", "attribute_not_exists(pk)");
	add_op(&ops, MSG_OP_DELETE, "gone", NULL, NULL);
	add_op(&ops, MSG_OP_CHECK, "kept", NULL, "attribute_exists(pk)");
	CHECK_INT(commit(&b, 9, 1, &ops), RESULT_OK);
	CHECK(results == 3 && result[0].new_bytes > 0 && result[1].old_bytes > 0 && result[1].new_bytes == 0);
	CHECK_INT(chosen(&b), before + 1);
	CHECK_STR(get(&b, "new"), "new");
	CHECK_STR(get(&b, "gone"), "-");
	CHECK_STR(get(&b, "kept"), "old");
	CHECK_INT(scanned(&b), 2);
	CHECK_INT(lock_table_count(group_locks(replica_find(b.n, 1))), 0);
	stop(&b);
}

TEST(a_condition_or_a_lock_refuses_all_and_writes_nothing)
{
	struct buf ops = { 0 };
	struct bench b;
	uint64_t before;

	start(&b);
	CHECK_INT(prepare_one(&b, TX1, later(&b), MSG_OP_PUT, "l", "locked"), RESULT_OK);
	before = chosen(&b);
	add_op(&ops, MSG_OP_PUT, "k", "new", NULL);
	add_op(&ops, MSG_OP_PUT, "l", "new", NULL);
	add_op(&ops, MSG_OP_CHECK, "m", NULL, "attribute_exists(pk)");
	CHECK_INT(commit(&b, 9, 1, &ops), RESULT_CONFLICT);
	CHECK(results == 3 && result[0].result == RESULT_OK && result[1].result == RESULT_CONFLICT &&
	      result[2].result == RESULT_CONDITION_FAILED);
	CHECK_INT(chosen(&b), before);
	CHECK_STR(get(&b, "k"), "-");
	stop(&b);
}

TEST(the_outcome_is_told_also_after_a_crash_and_nothing_is_done_twice)
{
	struct bench b;
	uint32_t bytes;

	start(&b);
	CHECK_INT(put_both(&b, 9, 1, "first"), RESULT_OK);
	bytes = result[1].new_bytes;
	write_one(&b, MSG_OP_PUT, "k", "later", NULL);
	restart(&b);
	for (int cancel = 0; cancel < 2; cancel++) {
		CHECK_INT(inquire(&b, 9, 1, cancel), RESULT_OK);
		CHECK(results == 2 && result[1].new_bytes == bytes);
	}
	CHECK_INT(put_both(&b, 9, 1, "first"), RESULT_UNKNOWN);
	CHECK_STR(get(&b, "k"), "later");
	stop(&b);
}

TEST(an_attempt_that_was_cancelled_or_overtaken_is_never_committed)
{
	struct bench b;

	start(&b);
	CHECK_INT(inquire(&b, 9, 1, false), RESULT_IN_USE);
	CHECK_INT(sessions(&b), 0);
	CHECK_INT(inquire(&b, 9, 1, true), RESULT_FENCED);
	CHECK_INT(inquire(&b, 9, 1, false), RESULT_FENCED);
	CHECK_INT(put_both(&b, 9, 1, "late"), RESULT_FENCED);
	CHECK_INT(put_both(&b, 9, 3, "next"), RESULT_OK);
	CHECK_INT(put_both(&b, 9, 2, "late"), RESULT_UNKNOWN);
	CHECK_INT(inquire(&b, 9, 2, true), RESULT_FENCED);
	CHECK_INT(inquire(&b, 9, 3, true), RESULT_OK);
	CHECK_STR(get(&b, "k"), "next");
	stop(&b);
}

TEST(only_the_group_that_got_the_commit_tells)
{
	struct bench b;

	start(&b);
	CHECK_INT(inquire_at(&b, BYTES_LIT("m"), 9, 1, true), RESULT_NO_GROUP);
	CHECK_INT(inquire(&b, 9, 0, true), RESULT_INTERNAL);
	CHECK_INT(put_both(&b, 9, 0, "none"), RESULT_INTERNAL);
	CHECK_INT(sessions(&b), 0);
	stop(&b);
}

TEST(an_earlier_level_and_too_many_bytes_need_two_phases)
{
	char *large = mem_new(400001), key[8];
	struct buf ops = { 0 };
	struct bench b;

	start(&b);
	b.n->opt.level = FORMAT_LEVEL_SHORT_TRANSACTIONS - 1;
	CHECK_INT(put_both(&b, 9, 1, "new"), RESULT_NOT_SUPPORTED);
	CHECK_INT(inquire(&b, 9, 1, true), RESULT_NOT_READY);
	replica_raise_level(b.n, FORMAT_LEVEL_SHORT_TRANSACTIONS);
	memset(large, 'x', 400000);
	for (int i = 0; i < 14; i++) {
		snprintf(key, sizeof key, "k%d", i);
		add_op(&ops, MSG_OP_PUT, key, large, NULL);
	}
	CHECK_INT(commit(&b, 9, 2, &ops), RESULT_NOT_SUPPORTED);
	CHECK_INT(scanned(&b) + sessions(&b), 0);
	free(large);
	stop(&b);
}

static void let_pass(struct bench *b, uint64_t us)
{
	b->now += us;
	run(b, 4000000);
}

TEST(a_session_has_one_row_which_goes_when_it_is_old)
{
	enum { OLD = 150 };
	uint64_t attempt = 0;
	struct bench b;

	start(&b);
	for (uint64_t i = 1; i <= OLD; i++)
		CHECK_INT(put_both(&b, i * 0x0101010101010101u, 1, "old"), RESULT_OK);
	for (int round = 0; round < 2; round++) {
		CHECK_INT(sessions(&b), OLD + 2 * round);  /* the first pass began before any of them was written */
		let_pass(&b, TX_SESSION_KEEP_US - 60000000);
		CHECK_INT(put_both(&b, 8, 1 + round, "young"), RESULT_OK);
		CHECK_INT(inquire(&b, OLD * 0x0101010101010101u, 1, false), RESULT_OK);
		let_pass(&b, 60000000);
		for (int i = 0; i < 5; i++)
			CHECK_INT(put_both(&b, 7, ++attempt, "new"), RESULT_OK);
		CHECK_INT(inquire(&b, 8, 1 + round, false), RESULT_OK);
	}
	CHECK_INT(sessions(&b), 2);
	stop(&b);
}

CHECK_MAIN(X(all_items_change_in_one_entry_and_none_is_locked) X(a_condition_or_a_lock_refuses_all_and_writes_nothing)
	   X(the_outcome_is_told_also_after_a_crash_and_nothing_is_done_twice)
	   X(an_attempt_that_was_cancelled_or_overtaken_is_never_committed) X(only_the_group_that_got_the_commit_tells)
	   X(an_earlier_level_and_too_many_bytes_need_two_phases) X(a_session_has_one_row_which_goes_when_it_is_old))
