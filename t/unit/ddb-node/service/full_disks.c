/* Which writes a group takes while disks of its members are full.  Node 1 leads. */
#include "cmd/ddb-node/service/global/global_impl.h"

#include "t/unit/ddb-node/service/global/global_world.h"

static void set_room(uint32_t id, enum msg_room room)
{
	w.peer[id - 1].room = room;
	run(SECOND_US);
}

static enum result write_x(const char *value) /* NULL: deletes it */
{
	send_put("x", value, NULL, 0);
	return answered();
}

TEST(two_full_disks_of_three_leave_only_deletes)
{
	struct buf ops = { 0 };

	start_global(3);
	set_room(2, MSG_ROOM_FOR_DELETES);
	CHECK_INT(write_x("one"), RESULT_OK);
	set_room(3, MSG_ROOM_FOR_DELETES);
	CHECK_INT(write_x("two"), RESULT_DISK_FULL);
	add_item(&ops, "x", NULL, NULL, 0);
	add_item(&ops, "y", "one", NULL, 0);
	send_ops(&ops);
	CHECK_INT(answered(), RESULT_DISK_FULL);
	CHECK(is_ours("x", "one"));
	CHECK_INT(write_x(NULL), RESULT_OK);
	stop();
}

TEST(deletes_need_a_quorum_that_is_up_and_has_room_for_them)
{
	start_global(3);
	set_room(1, MSG_ROOM_FOR_DELETES);
	set_room(3, MSG_ROOM_FOR_NOTHING);
	CHECK_INT(write_x(NULL), RESULT_DISK_FULL);
	run(5 * SECOND_US);
	CHECK_INT(write_x(NULL), RESULT_OK);
	node_down(2);
	run(3 * SECOND_US);
	CHECK_INT(write_x(NULL), RESULT_DISK_FULL);
	set_room(1, MSG_ROOM_FOR_ALL);
	set_room(3, MSG_ROOM_FOR_DELETES);
	CHECK_INT(write_x("one"), RESULT_DISK_FULL);
	CHECK_INT(write_x(NULL), RESULT_OK);
	stop();
}

static bool third_is_earlier(void *ctx, uint32_t replica, unsigned type)
{
	(void)ctx;
	return replica != 3 || type != MSG_repair_ask;
}

TEST(deletes_wait_for_a_full_member_of_an_earlier_version_while_it_is_up)
{
	start_global(3);
	up(1)->n->env.understands = third_is_earlier;
	set_room(1, MSG_ROOM_FOR_DELETES);
	set_room(3, MSG_ROOM_FOR_NOTHING);
	run(10 * SECOND_US);
	CHECK_INT(write_x(NULL), RESULT_DISK_FULL);
	node_down(3);
	run(3 * SECOND_US);
	CHECK_INT(write_x(NULL), RESULT_OK);
	stop();
}

TEST(a_full_disk_takes_the_deletes_of_another_region)
{
	start_global(1);
	CHECK_STR(replicate("x", "one", 100, THERE), "a");
	set_room(1, MSG_ROOM_FOR_DELETES);
	add_row("x", "two", 101, THERE);
	send_rows(NULL, PLAIN_ASK, false);
	CHECK_INT(await_result(), RESULT_DISK_FULL);
	CHECK_STR(replicate("x", NULL, 102, THERE), "a");
	stop();
}

CHECK_MAIN(X(two_full_disks_of_three_leave_only_deletes) X(deletes_need_a_quorum_that_is_up_and_has_room_for_them)
X(deletes_wait_for_a_full_member_of_an_earlier_version_while_it_is_up)
X(a_full_disk_takes_the_deletes_of_another_region))
