/*
 * disk: a simulated disk under the log of a node (struct wal_io).  A crash may lose, keep or tear what was not synced.
 * Does not: know the time.  Its host decides how long a write takes.
 */
#ifndef LIB_DISK_H
#define LIB_DISK_H

#include "cmd/ddb-node/log/wal.h"
#include "t/lib/dice.h"

#define DISK_FILES 256
#define DISK_SECTOR 512u

enum crash { CRASH_NONE, CRASH_KILL, CRASH_POWER };

struct disk_file {
	uint64_t seq; /* 0: free */
	uint8_t *p;
	size_t n;
	uint64_t key;  /* of its records, also of old ones */
	size_t used;   /* bytes ever submitted to it, from the front */
	bool fresh;    /* prepared, never submitted to */
	uint8_t *undo; /* sectors: what the platter has where the page cache is newer */
	uint64_t *undo_off;
	size_t undo_n;
	size_t flips_from, flips_until; /* all bytes that disk_flip has changed are in this range */
};

struct disk_host {
	void *ctx;
	struct dice *dice;
	void (*submitted)(void *ctx); /* call disk_done when the job has had its time */
	void (*failed)(void *ctx);    /* a write has failed, and the process must end.  Only with fail_in */
};

struct disk { /* zeroed but for host, it is empty */
	struct disk_host host;
	struct disk_file file[DISK_FILES];
	struct disk_file ghost; /* recycled last: its removal may not have reached the platter */
	uint8_t *spare;
	size_t spare_n;
	uint64_t spare_key;
	struct {
		bool there;
		uint64_t seq, off;
		const uint8_t *p;
		size_t n;
	} job;
	uint64_t tail_seq, tail_off; /* the newest batch that is synced: nothing proves that from itself */
	uint64_t fail_in;            /* operations until one fails; 0: none will */
	bool has_read_flip;          /* set by a read of such a range; the host clears it */
	bool recovered;              /* the host sets it when the node has started; reads fail only before */
	struct {
		uint64_t errors, recycled, lost_writes, torn_writes, undone_names;
	} count;
};

struct wal_io disk_io(struct disk *d);
void disk_done(struct disk *d); /* the job is on the platter */
void disk_crash(struct disk *d, enum crash how);
void disk_copy(struct disk *to, const struct disk *from); /* replaces the files; both have crashed */
void disk_wipe(struct disk *d); /* frees all memory */

enum disk_flip { DISK_FLIP_NONE, DISK_FLIP_HEADER, DISK_FLIP_RECORD };
/* Flip one bit in data that is known to be synced, if there is some. */
enum disk_flip disk_flip(struct disk *d, bool headers);

#endif
