/*
 * wal_pace: decides whether the WAL pauses after a batch, and whether the event loop may sync a batch itself.
 * Source: cmd/ddb-node/log/DESIGN, The write-ahead log.
 * Does not: read a clock.
 */
#ifndef NODE_DISK_WAL_WAL_PACE_H
#define NODE_DISK_WAL_WAL_PACE_H

#include <stddef.h>
#include <stdint.h>

#define WAL_PACE_FEW_RECORDS 3u     /* in a batch, on average: one client's transaction has about as many */
#define WAL_PACE_FAST_US 500u       /* a sync */
#define WAL_PACE_SLOW_SYNCS 8u      /* in a row */
#define WAL_PACE_STALL_US 20000u    /* a sync */
#define WAL_PACE_DISTRUST_TIMES 50u /* after a stall, the loop does not sync for so many times its length */
#define WAL_PACE_DISTRUST_US_MAX 60000000u
#define WAL_PACE_QUICK_BYTES (256u << 10) /* a batch */
#define WAL_PACE_KEPT 31u                 /* times of syncs, for their median */
#define WAL_PACE_KEPT_MIN 5u

struct wal_pace {         /* zeroed at first */
	uint64_t records; /* moving average, in thousandths */
	unsigned credit;  /* how many more slow syncs in a row make the disk count as slow */
	uint64_t trusted_at;
	uint64_t syncs, took_us[WAL_PACE_KEPT]; /* a ring */
};

/* A batch of so many records was written and synced. */
void wal_pace_note(struct wal_pace *p, uint64_t records, uint64_t took_us, uint64_t now_us);
/* Do many writers share the batches?  Only then does a pause gather more records. */
bool wal_pace_is_shared(const struct wal_pace *p);
/* Can a batch of this size be expected on the disk so soon that the loop may wait for it? */
bool wal_pace_is_quick(const struct wal_pace *p, size_t bytes, uint64_t now_us);
/* The median time of the last syncs, at least 1; 0 if there were too few. */
uint64_t wal_pace_median_us(const struct wal_pace *p);

#endif
