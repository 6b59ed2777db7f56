/* Which writes a disk takes, and when it warns. */
#include "cmd/ddb-node/disk/room.h"

#include <sys/param.h>

#include "check.h"

#define MB ((uint64_t)1 << 20)

static struct room disk(uint64_t size_mb)
{
	struct diskfree d = { .free = size_mb * MB, .floor = MIN(size_mb * MB / 8, DISKFREE_FLOOR_BYTES_MAX), .size = size_mb * MB };

	return (struct room){ .store = d, .wal = d };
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

CHECK_MAIN(X(a_full_file_system_says_nothing_of_the_other)
X(disks_of_all_sizes_warn_a_tenth_before_writes_stop) X(warning_and_refusal_end_later_than_they_begin)
X(deletes_may_use_the_reserve_but_not_what_accepted_writes_need) X(deletes_leave_the_end_of_the_last_segment))
