/*
 * replay: the log of a partition, from a slot up to a time.
 * Segments may overlap, if several processes wrote them; each entry counts once.
 * If the partition came from a split after the slot, this is the log of the one that had its keys before, and then its
 * own.
 */
#ifndef ARCHIVE_PITR_REPLAY_H
#define ARCHIVE_PITR_REPLAY_H

#include "format/archive.h"
#include "proto/entry.h"

#define REPLAY_SPLITS_MAX 64

/* Segments that were read, for those who replay the same log twice: as many as fit.  Zeroed, it has none. */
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
	struct bytes low, high; /* only rows with these keys count; high.n = 0: to the end */
	struct replay_split {
		/* that one's log goes on, from its first slot, with what came after that time */
		uint64_t group, time, first;
	} split[REPLAY_SPLITS_MAX]; /* the newest first: the last one follows `group` */
	size_t splits;
	/*
	 * Called for every row of an item, in order; not for those of indexes and of the partition itself.  Not 0: an
	 * exit code that ends this.
	 */
	int (*row)(void *arg, const struct entry *e, const struct entry_row *row);
	bool (*goes_on)(void *arg); /* is the next entry wanted, though it is later than `time`?  NULL: none is */
	void *arg;
	struct replay_cache *kept; /* NULL: none are kept */
	bool newest;               /* it begins with the newest snapshot before that time */
	uint64_t since;            /* the slot of the snapshot before the one with which it begins; 0: there is none */
	/* private */
	uint64_t seen;       /* time of the last entry */
	uint64_t next;       /* the slot that must follow */
	uint64_t split_time; /* the time of the split after which another log goes on; UINT64_MAX: there is none */
	uint64_t until;      /* the earlier of that and `time` */
	bool over;           /* an entry came that is not wanted */
	bool missing;        /* a segment came that begins behind `next`, or says that no log had these entries */
	uint64_t known;      /* then: they are later than that */
	int code;
};

bool replay_has(const struct replay *r, struct bytes key); /* is it between low and high? */

/* 0, or an exit code after saying why.  DDB_EXIT_WINDOW, without a message: there is a gap. */
int replay_run(struct replay *r, uint64_t slot);

#endif
