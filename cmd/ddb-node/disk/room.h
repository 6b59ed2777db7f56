/*
 * room: watches the free space of a node's disks, and says which writes they can still take.  The WAL and the store may
 * be on different file systems.  Source: cmd/ddb-node/disk/DESIGN, A full disk.
 */
#ifndef NODE_DISK_ROOM_H
#define NODE_DISK_ROOM_H

#include "disk/headroom.h"
#include "os/diskfree.h"
#include "proto/msg.h"

struct room_needs {
	uint64_t unflushed_bytes; /* accepted, and not yet in a run */
	bool lacks_segment;       /* the WAL has found no room for its next segment */
	uint64_t segment_used;    /* bytes of its current one */
};

struct room_state {
	enum msg_room takes;
	bool low;                        /* it is time to warn */
	uint64_t spare_bytes;            /* what the store's disk has left before it is exhausted */
	bool only_store, only_wal;       /* that one is full, and the other is on a file system with room */
	uint64_t store_limit, wal_limit; /* the free bytes that this node needs on each disk in order to take puts */
};

struct room {
	char *store_dir, *wal_dir;
	bool apart;                  /* they are on different file systems */
	struct diskfree store, wal;  /* as of the last check */
	bool store_short, wal_short; /* at that check, another node needed more than was free there */
	struct headroom store_headroom, wal_headroom;
	struct room_state is;
	uint64_t check_at;
};

/* Opens the reserve, too, so call it before anything else needs the disk.  dir: the node's. */
void room_open(struct room *r, const char *home, const char *dir);
void room_close(struct room *r);
/* Sets r->is, and logs its changes.  Call it again at r->check_at; it costs some microseconds. */
void room_check(struct room *r, const struct room_needs *n, uint64_t now_us);
/* The state that follows r->is.  It does no I/O.  reserved: the size of the reserve. */
struct room_state room_judge(const struct room *r, const struct room_needs *n, uint64_t reserved);

/* Is the WAL's disk the one to report? */
static inline bool room_is_wal_tighter(const struct room *r)
{
	if (diskfree_is_full(&r->wal) != diskfree_is_full(&r->store))
		return diskfree_is_full(&r->wal);
	return r->apart && diskfree_is_low(&r->wal, r->is.low) && !diskfree_is_low(&r->store, false);
}

static inline const struct diskfree *room_tightest(const struct room *r)
{
	return room_is_wal_tighter(r) ? &r->wal : &r->store;
}

static inline const char *room_tightest_dir(const struct room *r)
{
	return room_is_wal_tighter(r) ? r->wal_dir : r->store_dir;
}

#endif
