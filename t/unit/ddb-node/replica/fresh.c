/* fresh: a replica answers an eventually consistent read only if it has all that was chosen a second ago, or as the last resort. */
#include "t/unit/ddb-node/node_world.h"

#define SECOND 1000000u
#define LATE 3u                                  /* the follower to which things happen; node 1 leads */

enum seen { PASSED_ON, ABSENT, THERE };

static enum seen read_as(uint32_t id, const char *key, enum msg_read how)
{
	struct buf b = { 0 }, k = { 0 };
	struct msg_got got;

	key_begin(&k, w.hasher, (struct value){ .tag = ITEM_S, .body = bytes_str(key) });
	msg_put_get(&b, &(struct msg_get){ .group = BASE, .table = TABLE, .schema = 1, .consistent = how, .key = buf_view(&k) }, MSG_VERSION);
	w.type = 0;
	node_request(up(id)->n, 1, 1, MSG_get, buf_view(&b), w.now);
	turn(up(id));
	buf_fini(&b);
	buf_fini(&k);
	CHECK(w.type == MSG_got && msg_get_got(buf_view(&w.answer), &got, MSG_VERSION));
	if (got.result == RESULT_OK)
		return got.found ? THERE : ABSENT;
	CHECK(got.result == RESULT_BEHIND && got.partition.n > 0);
	return PASSED_ON;
}

/* The second of two reads, between which the leader has time to say what is chosen. */
static enum seen read_again(uint32_t id, const char *key)
{
	read_as(id, key, MSG_READ_EVENTUAL);
	run(4 * STEP_US);
	return read_as(id, key, MSG_READ_EVENTUAL);
}

static enum fate cut_off(const struct packet *p)
{
	return p->from == LATE || p->to == LATE ? LOSE : DELIVER;
}

static enum fate no_entries(const struct packet *p)
{
	struct msg_px m;

	return p->to == LATE && p->type == MSG_px && msg_get_px((struct bytes){ p->body, p->n }, &m, MSG_VERSION) && m.entries.n > 0 ? LOSE : DELIVER;
}

static enum fate held_up(const struct packet *p)
{
	return p->to == LATE ? KEEP : DELIVER;
}

static unsigned questions;

static enum fate counted(const struct packet *p)
{
	questions += p->type == MSG_chosen_ask;
	return DELIVER;
}

TEST(a_follower_that_is_read_stays_fresh_with_few_questions)
{
	start(3);
	w.fate = counted;
	put("a", "1", NULL);
	run(2 * SECOND);
	CHECK_INT(read_as(1, "a", MSG_READ_EVENTUAL), THERE);
	CHECK_INT(questions, 0);
	CHECK_INT(read_again(LATE, "a"), THERE);
	for (unsigned i = 0; i < 300; i++) {
		put("b", "1", NULL);
		CHECK_INT(read_as(LATE, "a", MSG_READ_EVENTUAL), THERE);
	}
	CHECK(questions > 4 && questions < 30);
	stop();
}

TEST(one_that_is_cut_off_passes_reads_on_after_a_second)
{
	start(3);
	CHECK_INT(read_again(LATE, "a"), ABSENT);
	w.fate = cut_off;
	put("a", "1", NULL);
	run(SECOND);
	CHECK_INT(read_again(LATE, "a"), PASSED_ON);
	w.fate = NULL;
	run(SECOND);
	CHECK_INT(read_again(LATE, "a"), THERE);
	stop();
}

TEST(a_leader_that_is_cut_off_does_so_too)
{
	start(3);
	group_hand_over(up(1)->n, replica_find(up(1)->n, BASE), LATE);
	run(SECOND);
	CHECK_INT(leader(BASE)->id, LATE);
	w.fate = cut_off;
	run(2 * SECOND);
	CHECK_INT(read_again(LATE, "a"), PASSED_ON);
	stop();
}

TEST(one_that_hears_its_leader_and_lags_is_not_even_the_last_resort)
{
	start(3);
	w.fate = no_entries;
	put("a", "1", NULL);
	run(3 * SECOND);
	CHECK_INT(read_as(LATE, "a", MSG_READ_LAST_RESORT), PASSED_ON);
	CHECK_INT(read_again(LATE, "a"), PASSED_ON);
	stop();
}

TEST(an_answer_that_comes_late_proves_nothing)
{
	start(3);
	w.fate = held_up;
	CHECK_INT(read_again(LATE, "a"), PASSED_ON);
	w.fate = cut_off;
	put("a", "1", NULL);
	run(SECOND);
	STAILQ_CONCAT(&w.way, &w.kept);
	CHECK_INT(read_again(LATE, "a"), PASSED_ON);
	stop();
}

TEST(one_that_starts_passes_reads_on_until_it_has_caught_up)
{
	start(3);
	node_down(LATE);
	put("a", "1", NULL);
	boot(&w.peer[LATE - 1]);
	CHECK_INT(read_as(LATE, "a", MSG_READ_EVENTUAL), PASSED_ON);
	CHECK_INT(read_as(LATE, "a", MSG_READ_LAST_RESORT), PASSED_ON);
	run(SECOND / 2);
	CHECK_INT(read_again(LATE, "a"), THERE);
	stop();
}

TEST(without_a_leader_the_last_resort_has_what_it_knew_a_second_before_it_stopped)
{
	start(3);
	put("a", "1", NULL);
	run(SECOND);
	for (uint32_t id = 1; id <= 3; id++)
		node_down(id);
	store_mem_wipe(w.peer[LATE - 1].store);          /* it had no checkpoint yet */
	boot(&w.peer[LATE - 1]);
	run(SECOND);
	CHECK_INT(read_again(LATE, "a"), PASSED_ON);
	CHECK_INT(read_as(LATE, "a", MSG_READ_LAST_RESORT), THERE);
	stop();
}

TEST(a_log_in_which_nothing_is_chosen_does_not_grow)
{
	uint64_t end;

	start(3);
	put("a", "1", NULL);
	run(3 * SECOND); /* the peers' marks follow the CHOSEN record */
	end = wal_end(replica_wal(up(LATE)->n));
	CHECK_INT(read_again(LATE, "a"), THERE);
	run(3 * SECOND);
	CHECK_INT(wal_end(replica_wal(up(LATE)->n)), end);
	stop();
}

CHECK_MAIN(X(a_follower_that_is_read_stays_fresh_with_few_questions) X(one_that_is_cut_off_passes_reads_on_after_a_second)
	X(a_leader_that_is_cut_off_does_so_too) X(one_that_hears_its_leader_and_lags_is_not_even_the_last_resort)
	X(an_answer_that_comes_late_proves_nothing) X(one_that_starts_passes_reads_on_until_it_has_caught_up)
	X(without_a_leader_the_last_resort_has_what_it_knew_a_second_before_it_stopped) X(a_log_in_which_nothing_is_chosen_does_not_grow))
