/* The closing of a replica that is being deleted: indexes_closed, and those who ask it. */
#include "cmd/ddb-node/service/index/indexes.h"
#include "t/unit/ddb-node/service/global/global_world.h"

static void set_closed(bool closed)
{
	relay.closed = closed;
	define(HERE, NULL);
}

/* type: a write, a prepare, or a transaction in one phase. */
static enum result try_put(uint64_t group, unsigned type)
{
	struct buf ops = { 0 }, body = { 0 };

	add_item(&ops, name_in(group == CHILD, 0), "late", NULL, 0);
	if (type == MSG_write)
		msg_put_write(&body, &(struct msg_write){ group, TABLE, 1, buf_view(&ops), 0, 0 }, MSG_VERSION);
	else if (type == MSG_tx_prepare)
		msg_put_tx_prepare(&body, &(struct msg_tx_prepare){ group, TABLE, 1, TXID, wall_us(), 99, TXID, buf_view(&ops), 0 }, MSG_VERSION);
	else
		msg_put_tx_commit(&body, &(struct msg_tx_commit){ .group = group, .table = TABLE, .schema = 1, .attempt = 1, .ops = buf_view(&ops) },
		                  MSG_VERSION);
	send_request(leader(group), type, &body);
	buf_fini(&ops);
	return await_result();
}

TEST(a_closed_replica_refuses_clients_after_a_split_and_a_restart_until_it_is_opened)
{
	start_global(3);
	set_closed(true);
	split_in_half();
	restart_all();
	CHECK_INT(try_put(BASE, MSG_write), RESULT_NO_TABLE);
	CHECK_INT(try_put(BASE, MSG_tx_prepare), RESULT_NO_TABLE);
	CHECK_INT(try_put(BASE, MSG_tx_commit), RESULT_NO_TABLE);
	CHECK_INT(try_put(CHILD, MSG_write), RESULT_NO_TABLE);
	set_closed(false);
	CHECK_INT(try_put(BASE, MSG_write), RESULT_OK);
	stop();
}

TEST(in_a_closed_replica_peers_write_and_nothing_expires)
{
	start_global(1);
	put_expired("old");
	set_closed(true);
	expire();
	CHECK(is_ours("old", "stale"));
	CHECK_STR(replicate("x", "theirs", 100, THERE), "a");
	stop();
}

TEST(the_relay_learns_the_time_only_after_the_last_commit)
{
	start_global(3);
	prepare("x", "committed");
	set_closed(true);
	CHECK(advance(0, 0) == 0 && relay.told.result == RESULT_IN_USE);
	finish("x", true);
	CHECK(is_ours("x", "committed") && advance(0, 0) > seen("x").time);
	stop();
}

CHECK_MAIN(X(a_closed_replica_refuses_clients_after_a_split_and_a_restart_until_it_is_opened)
           X(in_a_closed_replica_peers_write_and_nothing_expires) X(the_relay_learns_the_time_only_after_the_last_commit))
