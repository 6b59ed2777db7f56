/* Which writes a disk takes, and when it warns. */
#include "cmd/ddb-node/disk/room.h"

#include "check.h"
#include "cmd/ddb-node/disk/reserve.h"

#define MB ((uint64_t)1 << 20)

static struct room shared_disk(uint64_t size_mb, unsigned nodes)
{
	struct diskfree d = { .free = size_mb * MB, .nodes = nodes, .size = size_mb * MB };

	d.floor = diskfree_floor(&d);
	return (struct room){ .store = d, .wal = d };
}

static struct room disk(uint64_t size_mb)
{
	return shared_disk(size_mb, 1);
}

static struct room_state leave(struct room *r, uint64_t mb)
{
	r->store.free = mb * MB;
	r->store.used = r->store.size - r->store.free;
	return r->is = room_judge(r, &(struct room_needs){ 0 }, 0);
}

TEST(disks_of_all_sizes_warn_a_tenth_before_writes_stop)
{
	for (uint64_t size = 128; size <= 16u << 20; size *= 2) {
		struct room r = disk(size);

		CHECK(!leave(&r, size / 2).low);
		CHECK(leave(&r, r.store.floor / MB + size / 10).low);
		CHECK_INT(r.is.takes, MSG_ROOM_FOR_ALL);
		CHECK_INT(leave(&r, r.store.floor / MB - 1).takes, MSG_ROOM_FOR_DELETES);
		CHECK_INT(leave(&r, 6).takes, MSG_ROOM_FOR_NOTHING);
	}
}

TEST(warning_and_refusal_end_later_than_they_begin)
{
	struct room r = disk(10000);

	CHECK(!leave(&r, 1600).low);
	CHECK_INT(leave(&r, 300).takes, MSG_ROOM_FOR_ALL);
	CHECK_INT(leave(&r, 250).takes, MSG_ROOM_FOR_DELETES);
	CHECK_INT(leave(&r, 300).takes, MSG_ROOM_FOR_DELETES);
	CHECK_INT(leave(&r, 330).takes, MSG_ROOM_FOR_ALL);
	CHECK(leave(&r, 1600).low);
	CHECK(!leave(&r, 1900).low);
}

TEST(deletes_may_use_the_reserve_but_not_what_accepted_writes_need)
{
	struct room r = disk(10000);

	leave(&r, 0);
	CHECK_INT(room_judge(&r, &(struct room_needs){ 0 }, 64 * MB).takes, MSG_ROOM_FOR_DELETES);
	CHECK_INT(room_judge(&r, &(struct room_needs){ .unflushed_bytes = 6 * MB }, 64 * MB).takes, MSG_ROOM_FOR_NOTHING);
}

TEST(deletes_leave_the_end_of_the_last_segment)
{
	struct room r = disk(10000);

	CHECK_INT(room_judge(&r, &(struct room_needs){ .lacks_segment = true }, 0).takes, MSG_ROOM_FOR_DELETES);
	CHECK_INT(room_judge(&r, &(struct room_needs){ .lacks_segment = true, .segment_used = 7 * MB }, 0).takes, MSG_ROOM_FOR_NOTHING);
}

TEST(a_full_file_system_says_nothing_of_the_other)
{
	struct room r = disk(10000);

	CHECK(!room_judge(&r, &(struct room_needs){ .lacks_segment = true }, 0).only_wal);
	r.apart = true;
	CHECK(room_judge(&r, &(struct room_needs){ .lacks_segment = true }, 0).only_wal);
	CHECK(leave(&r, 1).only_store && !r.is.only_wal);
}

TEST(up_to_three_nodes_have_the_same_limits)
{
	for (unsigned nodes = 0; nodes <= 3; nodes++) {
		struct diskfree d = shared_disk(10000, nodes).store;

		CHECK_INT(d.floor, 256 * MB);
		CHECK_INT(reserve_size(&d), 64 * MB);
		CHECK_INT(diskfree_least(&d), 6 * MB + 256 * MB / 6);
	}
}

TEST(puts_stop_while_the_memtables_of_all_nodes_still_fit)
{
	for (unsigned nodes = 3; nodes <= 96; nodes++) {
		struct room r = shared_disk(100000, nodes);

		CHECK_INT(leave(&r, nodes * (85 + 64)).takes, MSG_ROOM_FOR_ALL);
		CHECK_INT(room_judge(&r, &(struct room_needs){ .unflushed_bytes = 64 * MB }, 0).takes, MSG_ROOM_FOR_DELETES);
	}
}

TEST(one_reserve_serves_deletes_and_all_together_leave_most_of_the_disk)
{
	for (unsigned nodes = 1; nodes <= 32; nodes++) {
		struct room r = shared_disk(nodes * 1024, nodes);

		leave(&r, 0);
		CHECK_INT(room_judge(&r, &(struct room_needs){ 0 }, reserve_size(&r.store)).takes, MSG_ROOM_FOR_DELETES);
		for (uint64_t size = 128; size <= 1u << 20; size *= 2) {
			r = shared_disk(size, nodes);
			CHECK(nodes * reserve_size(&r.store) < size * MB / 7);
		}
	}
}

CHECK_MAIN(X(up_to_three_nodes_have_the_same_limits) X(puts_stop_while_the_memtables_of_all_nodes_still_fit)
X(one_reserve_serves_deletes_and_all_together_leave_most_of_the_disk)
X(a_full_file_system_says_nothing_of_the_other)
X(disks_of_all_sizes_warn_a_tenth_before_writes_stop) X(warning_and_refusal_end_later_than_they_begin)
X(deletes_may_use_the_reserve_but_not_what_accepted_writes_need) X(deletes_leave_the_end_of_the_last_segment))
