#include "disk/room.h"

#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "base/log.h"
#include "base/mem.h"
#include "disk/reserve.h"

#define LAST_SEGMENT_BYTES (6u << 20) /* clients may use so much of a segment that has no successor */
#define CHECK_US_MIN 1000u
#define CHECK_US_MAX 250000u
#define BYTES_PER_US_MAX 2000u /* no disk fills faster */

/* Each other node on the disk may have accepted as much. */
static uint64_t owed_bytes(const struct room *r, const struct room_needs *n)
{
	return diskfree_nodes(&r->store) * n->unflushed_bytes;
}

/* Once the disk is full, a quarter of the floor more must be free before it takes puts again. */
static uint64_t limit_of(const struct room *r, const struct diskfree *d, uint64_t owed)
{
	return d->floor + owed + (r->is.takes != MSG_ROOM_FOR_ALL ? d->floor / 4 : 0);
}

struct room_state room_judge(const struct room *r, const struct room_needs *n, uint64_t reserved)
{
	uint64_t owed = owed_bytes(r, n);
	uint64_t has = r->store.free + reserved, least = diskfree_least(&r->store) + owed;
	struct room_state s = { .takes = MSG_ROOM_FOR_ALL,
		                .spare_bytes = has - MIN(has, least),
		                .store_limit = limit_of(r, &r->store, owed),
		                .wal_limit = limit_of(r, &r->wal, 0) };
	bool store, wal;

	if (n->lacks_segment) /* whatever is free, it was not enough */
		s.wal_limit = MAX(s.wal_limit, r->wal.free + r->wal.floor / 4 + 1);
	store = r->store.free < s.store_limit || r->store_short;
	wal = r->wal.free < s.wal_limit || r->wal_short;
	if (store || wal) {
		bool log_ends = n->lacks_segment && n->segment_used > LAST_SEGMENT_BYTES;

		s.takes = has < least || log_ends ? MSG_ROOM_FOR_NOTHING : MSG_ROOM_FOR_DELETES;
		s.only_store = r->apart && !wal;
		s.only_wal = r->apart && !store;
	}
	s.low = diskfree_is_low(&r->store, r->is.low) || diskfree_is_low(&r->wal, r->is.low);
	return s;
}

static void log_change(const struct room *r, const struct room_state *was)
{
	unsigned long long mb = room_tightest(r)->free >> 20;

	if (r->is.low && !was->low)
		log_warn("disk space is low: %llu MB are left for %s", mb, room_tightest_dir(r));
	if (r->is.takes != MSG_ROOM_FOR_ALL && was->takes == MSG_ROOM_FOR_ALL)
		log_warn("the disk is full, writes are rejected: %llu MB are left for %s", mb, room_tightest_dir(r));
	else if (r->is.takes == MSG_ROOM_FOR_ALL && was->takes != MSG_ROOM_FOR_ALL)
		log_info("the disk has free space again");
}

/* After an error the last figures stay: the next write will report it. */
void room_check(struct room *r, const struct room_needs *n, uint64_t now_us)
{
	struct room_state was = r->is;
	uint64_t spare;

	diskfree_of(r->store_dir, &r->store);
	if (r->apart)
		diskfree_of(r->wal_dir, &r->wal);
	else
		r->wal = r->store;
	reserve_renew(&r->store);
	r->store_short = headroom_of_others_exceeds(&r->store_headroom, r->store.free);
	r->wal_short = r->apart && headroom_of_others_exceeds(&r->wal_headroom, r->wal.free);
	r->is = room_judge(r, n, reserve_held());
	headroom_set(&r->store_headroom, r->apart ? r->is.store_limit : MAX(r->is.store_limit, r->is.wal_limit));
	headroom_set(&r->wal_headroom, r->apart ? r->is.wal_limit : 0);
	log_change(r, &was);
	spare = r->store.free - MIN(r->store.free, r->store.floor + owed_bytes(r, n));
	r->check_at = now_us + MIN(MAX(spare / BYTES_PER_US_MAX, CHECK_US_MIN), CHECK_US_MAX);
}

/* A directory that is missing will be made in its parent. */
static dev_t device_of(const char *dir, const char *parent)
{
	struct stat st;

	return stat(dir, &st) == 0 || stat(parent, &st) == 0 ? st.st_dev : 0;
}

/* The reserve is on the store's disk: the WAL can wait for room, and a flush cannot. */
void room_open(struct room *r, const char *home, const char *dir)
{
	const char *beside_store;
	dev_t store, wal;

	*r = (struct room){ .store_dir = mem_fmt("%s/store", dir), .wal_dir = mem_fmt("%s/wal", dir) };
	store = device_of(r->store_dir, dir);
	wal = device_of(r->wal_dir, dir);
	r->apart = store != wal;
	headroom_open(&r->store_headroom, home, store);
	headroom_open(&r->wal_headroom, home, wal);
	beside_store = store == device_of(dir, dir) ? dir : r->store_dir;
	diskfree_of(beside_store, &r->store);
	reserve_open(beside_store);
	room_check(r, &(struct room_needs){ 0 }, 0);
}

void room_close(struct room *r)
{
	if (r->store_dir == NULL) /* it was never opened */
		return;
	headroom_close(&r->store_headroom);
	headroom_close(&r->wal_headroom);
	free(r->store_dir);
	free(r->wal_dir);
}
