/*
 * replay: reads the archived log of a partition from a slot up to a time.
 * Segments of concurrent writers may overlap; each entry is delivered once.  If the slot is before the split that
 * created the partition, the parent's log is read first.
 */
#ifndef ARCHIVE_PITR_REPLAY_H
#define ARCHIVE_PITR_REPLAY_H

#include "format/archive.h"
#include "proto/entry.h"

#define REPLAY_SPLITS_MAX 64

/* Caches segments for a caller that replays the same log twice, up to this size.  A zeroed cache is empty. */
#define REPLAY_CACHE_BYTES (64u << 20)
struct replay_cache {
	struct replay_segment *v;
	size_t n, cap, bytes;
};
void replay_cache_fini(struct replay_cache *k);

struct replay {
	struct archive *a;
	uint64_t table, group;
	uint64_t time;
	struct bytes low, high; /* deliver only rows in this key range; high.n = 0: no upper limit */
	struct replay_split {
		/* After `time`, continue in the log of `group` at slot `first`. */
		uint64_t group, time, first;
	} split[REPLAY_SPLITS_MAX]; /* newest first: the last one is the child of `group` */
	size_t splits;
	/*
	 * Called in order for every row of an item, but not for index rows or system rows.  Returns 0, or an exit code
	 * that ends the replay.
	 */
	int (*row)(void *arg, const struct entry *e, const struct entry_row *row);
	bool (*reads_on)(void *arg); /* read on past `time`?  NULL: no */
	void *arg;
	struct replay_cache *kept; /* NULL: no cache */
	bool newest;               /* the replay starts at the newest snapshot before `time` */
	uint64_t since;            /* slot of the snapshot before the starting one; 0: there is none */
	/* private */
	uint64_t seen;       /* time of the last entry */
	uint64_t next;       /* the slot that must follow */
	uint64_t split_time; /* when the current log hands over to a child; UINT64_MAX: never */
	uint64_t until;      /* the earlier of split_time and time */
	bool over;           /* all wanted entries have been read */
	bool missing;        /* the next segment begins after `next`, or is a gap */
	uint64_t known;      /* if so, the missing entries are later than this time */
	int code;
};

bool replay_has(const struct replay *r, struct bytes key); /* is the key between low and high? */

/* Returns 0, or an exit code after logging why.  Returns DDB_EXIT_WINDOW, without logging, at a gap. */
int replay_run(struct replay *r, uint64_t slot);

#endif
