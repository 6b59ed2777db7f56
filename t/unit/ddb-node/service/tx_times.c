/* tx, archive: the commit timestamps that a node writes, and up to which time it calls its log complete. */
#include "tx_fixture.h"

#include "cmd/ddb-node/service/service_impl.h"

#define HOUR 3600000000u

/* The last chosen entry; its rows are not valid. */
static struct entry last_entry(struct bench *b)
{
	struct buf scratch = { 0 };
	struct bytes bytes;
	struct entry e;

	assert(group_entry(b->n, replica_find(b->n, 1), chosen(b), &scratch, &bytes) && entry_get(bytes, &e));
	buf_fini(&scratch);
	return e;
}

static uint64_t complete_until(struct bench *b)
{
	struct buf out = { 0 };
	struct msg_log_part a;

	msg_put_log_read(&out, &(struct msg_log_read){ .group = 1, .table = 1, .from = 1, .consistent = 1 }, MSG_VERSION);
	ask(b, MSG_log_read, &out);
	assert(msg_get_log_part(buf_view(&b->body), &a, MSG_VERSION) && a.result == RESULT_OK);
	return a.time;
}

static unsigned advance(struct bench *b, uint64_t time)
{
	struct buf out = { 0 };

	msg_put_log_advance(&out, &(struct msg_log_advance){ 1, 1, time }, MSG_VERSION);
	ask(b, MSG_log_advance, &out);
	return load_u16(b->body.p);
}

TEST(a_prepare_tells_when_it_locked_and_a_commit_is_later_than_its_timestamp)
{
	uint64_t locked;
	struct bench b;

	start(&b);
	CHECK_INT(prepare_one(&b, TX1, 1, MSG_OP_PUT, "k", "new"), RESULT_OK);
	locked = last_entry(&b).timestamp;
	CHECK_INT(result[0].time, locked);
	CHECK_INT(prepare_one(&b, TX1, 1, MSG_OP_PUT, "k", "new"), RESULT_OK);
	CHECK_INT(result[0].time, locked);
	commit_time = UINT64_MAX;
	CHECK_INT(FINISH(&b, TX1, true, "k"), RESULT_INTERNAL);
	commit_time = locked + 2000000;                  /* another group's clock is ahead */
	CHECK_INT(FINISH(&b, TX1, true, "k"), RESULT_OK);
	CHECK_INT(last_entry(&b).commit, commit_time);
	CHECK(last_entry(&b).timestamp > commit_time);
	commit_time = 0;
	stop(&b);
}

TEST(below_its_level_a_commit_timestamp_moves_the_clock_but_is_not_written)
{
	struct bench b;

	start(&b);
	b.n->opt.level = FORMAT_LEVEL_COMMIT_TIMES - 1;
	CHECK_INT(prepare_one(&b, TX1, 1, MSG_OP_PUT, "k", "new"), RESULT_OK);
	commit_time = WALL + HOUR;
	CHECK_INT(FINISH(&b, TX1, true, "k"), RESULT_OK);
	CHECK_INT(last_entry(&b).commit, 0);
	CHECK(last_entry(&b).timestamp > commit_time);
	commit_time = 0;
	stop(&b);
}

TEST(without_a_coordinator_the_commit_timestamp_is_the_ledgers)
{
	struct bench b;

	commit_time = WALL + 2500000;
	start(&b);
	put_ledger(&b, TX1, "C");
	CHECK_INT(prepare_one(&b, TX1, 1, MSG_OP_PUT, "k", "new"), RESULT_OK);
	run(&b, 3000000);
	CHECK_INT(last_entry(&b).commit, commit_time);
	commit_time = 0;
	stop(&b);
}

TEST(the_log_is_not_complete_behind_a_lock)
{
	uint64_t locked;
	struct bench b;

	start(&b);
	CHECK_INT(prepare_one(&b, TX1, 1, MSG_OP_PUT, "k", "new"), RESULT_OK);
	locked = last_entry(&b).timestamp;
	CHECK_INT(write_one(&b, MSG_OP_PUT, "other", "x", NULL), RESULT_OK);
	CHECK_INT(complete_until(&b), locked - 1);
	run(&b, 500000);                                 /* the same from the store */
	CHECK_INT(complete_until(&b), locked - 1);
	CHECK_INT(FINISH(&b, TX1, false, "k"), RESULT_OK);
	CHECK(complete_until(&b) >= last_entry(&b).timestamp);
	stop(&b);
}

TEST(an_advanced_time_outlives_the_process)
{
	uint64_t slot;
	struct bench b;

	start(&b);
	slot = chosen(&b);
	CHECK_INT(advance(&b, 0), RESULT_OK);
	CHECK_INT(advance(&b, UINT64_MAX), RESULT_INTERNAL);
	CHECK_INT(chosen(&b), slot);
	CHECK_INT(advance(&b, WALL + HOUR), RESULT_OK);
	CHECK_INT(last_entry(&b).timestamp, WALL + HOUR);
	restart(&b);
	CHECK_INT(write_one(&b, MSG_OP_PUT, "k", "x", NULL), RESULT_OK);
	CHECK(last_entry(&b).timestamp > WALL + HOUR);
	stop(&b);
}

CHECK_MAIN(X(a_prepare_tells_when_it_locked_and_a_commit_is_later_than_its_timestamp)
	   X(below_its_level_a_commit_timestamp_moves_the_clock_but_is_not_written) X(without_a_coordinator_the_commit_timestamp_is_the_ledgers)
	   X(the_log_is_not_complete_behind_a_lock) X(an_advanced_time_outlives_the_process))
