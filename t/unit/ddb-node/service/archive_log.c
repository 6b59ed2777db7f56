/* archive: how a node gives its log to an archive, and keeps it until then. */
#include "t/unit/ddb-node/service/index/index_bench.h"

static struct msg_log_part ask(struct peer *p, uint64_t from, uint32_t bytes_max, bool consistent)
{
	struct msg_log_read q = { .group = G, .table = G, .from = from, .bytes_max = bytes_max, .consistent = consistent };
	struct msg_log_part m = { .result = RESULT_UNKNOWN };
	struct buf b = { 0 };

	msg_put_log_read(&b, &q, MSG_VERSION);
	request_of(p, MSG_log_read, &b);
	CHECK(w.type == MSG_log_part && msg_get_log_part(buf_view(&w.answer), &m, MSG_VERSION));
	return m;
}

/* How many entries there are, and how many of them write rows. */
static unsigned count(struct bytes entries, unsigned *writes)
{
	struct cur c = cur_of(entries);
	struct entry e;
	unsigned n = 0;

	*writes = 0;
	for (; !cur_done(&c) && !c.bad; n++) {
		CHECK(entry_get(cur_lenbytes(&c), &e));
		*writes += e.type == ENTRY_WRITE;
	}
	return n;
}

TEST(the_leader_gives_what_is_chosen)
{
	struct msg_log_part m;
	unsigned writes;

	start(3);
	put("{'pk':'p','sk':'a'}");
	put("{'pk':'p','sk':'b'}");
	m = ask(leader(), 1, 1u << 20, true);
	CHECK_INT(m.result, RESULT_OK);
	CHECK_INT(m.first, 1);
	CHECK_INT(count(m.entries, &writes), m.chosen);
	CHECK_INT(writes, 2);
	CHECK(m.time >= WALL_US && m.time <= WALL_US + w.now);
	m = ask(leader(), m.chosen, 1, true);
	CHECK_INT(count(m.entries, &writes), 1);
	m = ask(leader(), m.chosen + 1, 1u << 20, true);
	CHECK_INT(m.entries.n, 0);
	CHECK_INT(m.first, m.chosen + 1);
	stop();
}

TEST(another_replica_gives_its_log_but_tells_no_time)
{
	struct peer *other;
	struct msg_log_part m;
	unsigned writes;

	start(3);
	put("{'pk':'p','sk':'a'}");
	run(1000000);
	other = up(leader()->id % 3 + 1);
	CHECK_INT(ask(other, 1, 1u << 20, true).result, RESULT_NOT_LEADER);
	m = ask(other, 1, 1u << 20, false);
	CHECK_INT(m.result, RESULT_OK);
	CHECK_INT(count(m.entries, &writes), m.chosen);
	CHECK_INT(writes, 1);
	CHECK_INT(m.time, 0);
	stop();
}

static void fill(unsigned n)
{
	static char text[TEXT_MAX];

	for (unsigned i = 0; i < n; i++) {
		snprintf(text, sizeof text, "{'pk':'p%u','sk':'a','v':'%03500d'}", i, 0);
		put(text);
	}
	run(2000000);
}

TEST(the_log_is_kept_for_an_archive_that_comes_back)
{
	uint64_t chosen;

	start(1);
	w.peer[0].n->opt.trim_bytes = 1;
	w.peer[0].n->opt.archive_us = 60000000;
	chosen = ask(leader(), 1, 0, true).chosen;
	fill(700);                               /* more than the first segment holds */
	CHECK_INT(ask(leader(), chosen + 1, 1, true).first, chosen + 1);
	run(70000000);
	CHECK(ask(leader(), chosen + 1, 1, true).first > chosen + 1);
	stop();
}

static void restart(uint64_t trim_bytes)
{
	node_down(1);
	boot(&w.peer[0]);
	w.peer[0].n->opt.trim_bytes = trim_bytes;
	w.peer[0].n->opt.archive_us = 60000000;
}

TEST(after_a_start_the_log_waits_for_an_archive)
{
	uint64_t chosen;

	start(1);
	chosen = ask(leader(), 1, 0, true).chosen;
	fill(700);
	restart(100000);
	run(30000000);
	CHECK_INT(ask(leader(), chosen + 1, 1, true).first, chosen + 1);
	restart(100000);
	run(70000000);
	CHECK(ask(leader(), chosen + 1, 1, true).first > chosen + 1);
	stop();
}

static void tell(enum msg_keeps keeps)
{
	struct buf needs = { 0 }, b = { 0 };

	MSG_LIST_PUT(&needs, log_need, (&(struct msg_log_need){ .group = G, .keeps = keeps }), MSG_VERSION);
	msg_put_node_status(&b, &(struct msg_node_status){ .epoch = 1, .needs = buf_view(&needs) }, MSG_VERSION);
	request_of(leader(), MSG_node_status, &b);
	buf_fini(&needs);
	run(2000000);
}

TEST(after_a_start_new_writes_trim_nothing_until_autoadmin_says_that_there_is_no_archive)
{
	start(1);
	restart(100000);
	fill(700);
	CHECK_INT(group_log_begins(lead()), 1);
	tell(MSG_KEEPS_UNARCHIVED);
	run(70000000); /* autoadmin and the archive are silent for longer than archive_us */
	CHECK_INT(group_log_begins(lead()), 1);
	tell(MSG_KEEPS_NOTHING);
	CHECK(group_log_begins(lead()) > 1);
	stop();
}

TEST(entries_are_released_when_they_are_stored_and_not_when_they_are_read)
{
	start(1);
	w.peer[0].n->opt.trim_bytes = 1;
	ask(leader(), 1, 0, false);
	fill(700);
	ask(leader(), lead()->chosen, 1, true);
	run(2000000);
	CHECK_INT(group_log_begins(lead()), 1);
	ask(leader(), lead()->chosen, 0, false);
	run(2000000);
	CHECK(group_log_begins(lead()) > 1);
	stop();
}

TEST(after_a_start_the_drop_of_another_group_leaves_the_log_to_the_archive)
{
	uint64_t chosen;

	start(1);
	chosen = ask(leader(), 1, 0, true).chosen;
	fill(700);
	restart(100000);
	run(1000000);
	log_trim_dropped(w.peer[0].n, lead());            /* as if one of that size were gone */
	run(45000000);
	CHECK_INT(ask(leader(), chosen + 1, 1, true).first, chosen + 1);
	stop();
}

TEST(later_writes_have_a_later_time_than_was_told)
{
	struct msg_log_part m;

	start(3);
	put("{'pk':'p','sk':'a'}");
	m = ask(leader(), 1, 0, true);
	put("{'pk':'p','sk':'b'}");
	CHECK(lead()->clock > m.time);
	stop();
}

CHECK_MAIN(X(after_a_start_new_writes_trim_nothing_until_autoadmin_says_that_there_is_no_archive)
	   X(entries_are_released_when_they_are_stored_and_not_when_they_are_read)
	   X(after_a_start_the_drop_of_another_group_leaves_the_log_to_the_archive)
	   X(after_a_start_the_log_waits_for_an_archive) X(later_writes_have_a_later_time_than_was_told) X(the_leader_gives_what_is_chosen) X(another_replica_gives_its_log_but_tells_no_time) X(the_log_is_kept_for_an_archive_that_comes_back))
