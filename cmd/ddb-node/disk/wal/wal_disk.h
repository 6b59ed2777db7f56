/*
 * wal_disk: the files of the write-ahead log (WAL): a directory of segments, and the thread that writes them.
 * Files: NNNNNNNNNNNN.seg (its sequence number), NNNNNNNNNNNN.spare (recycled, its old number), new.tmp (being made),
 * NNNNNNNNNNNN.parity (log/wal_parity.h), and for a moment probe.tmp.
 *
 * The thread's priorities are: recycle segments, write batches, fill the next segment with zeros.  It fills a slice
 * whenever no batch waits.  To stay ahead, it fills twice the size of each batch before the next, with one sync.
 * Without room on the disk for the next segment, the thread retries; the WAL stalls only when the current one is full.
 * After a batch that many writers share, the thread pauses for as long as the batch took, at most WAL_DISK_REST_US_MAX.
 * Without this group commit, a third of the full load would keep the disk busy with syncs, and leave no time for the
 * store.  A batch needs neither thread nor pause if the loop has time to write it (wal_disk_offer).
 * A file is used again only under the key of its old records.  Files of other keys are deleted.
 * Any other error is final: it is logged, failed() is called, and nothing more is written.
 * In a process that does not sync (file_is_syncing), a segment grows as it is written, there are no spares, and batches
 * are left to the loop without an offer.
 * Does not: lock the directory (the home is locked).
 */
#ifndef NODE_DISK_WAL_WAL_DISK_H
#define NODE_DISK_WAL_WAL_DISK_H

#include "base/metrics.h"
#include "log/wal.h"

#define WAL_DISK_SLICE_BYTES (256u << 10)
#define WAL_DISK_SPARES 4
#define WAL_DISK_SPARES_MAX 12 /* under a flood, when the length of the log swings by that much */
#define WAL_DISK_REST_US_MAX 2000u

struct wal_disk;

struct wal_disk_metrics {
	struct metrics_count syncs; /* of batches and headers */
	struct metrics_count bytes;
	struct metrics_hist sync_us;   /* one write and its fdatasync */
	struct metrics_count segments; /* taken into use */
	struct metrics_count zeroed;   /* bytes of zeros written for new ones */
};

/*
 * Open the directory, made if missing (its parent must be there), and start the thread.
 *   notify   called by the thread when a submit is done, and when it takes the next: wake the loop, which then calls
 *            wal_disk_poll
 *   failed   called by the thread or the loop after an error was logged: end the process
 * NULL if it cannot be opened, after saying why.
 */
struct wal_disk *wal_disk_open(const char *dir, void (*notify)(void *arg), void (*failed)(void *arg), void *arg);
/*
 * Open the directory without changing anything in it.  Only list, read and mend of its wal_io may be called.  A segment
 * that cannot be opened counts as damaged.  NULL after logging why.
 */
struct wal_disk *wal_disk_open_read_only(const char *dir);
void wal_disk_close(struct wal_disk *d); /* waits for what was submitted to the thread */
struct wal_io wal_disk_io(struct wal_disk *d);

/*
 * Says which batches the loop has time to sync; at first none.  Such a batch is left to the loop if the disk is fast.
 * The loop must then call wal_disk_write before it waits for events.
 */
enum wal_disk_offer { WAL_DISK_NO_BATCH, WAL_DISK_UNSHARED_BATCH, WAL_DISK_ANY_BATCH };
void wal_disk_offer(struct wal_disk *d, enum wal_disk_offer offer);
bool wal_disk_is_left(const struct wal_disk *d); /* to the loop */
/* Writes and syncs the batch that was left, and goes on as wal_disk_poll.  Returns how long the loop has waited. */
uint64_t wal_disk_write(struct wal_disk *d, struct wal *w);

bool wal_disk_lacks_segment(const struct wal_disk *d); /* the disk has had no room for the next one */
/* Deletes the spare segments, including those whose recycling is still queued. */
void wal_disk_shed(struct wal_disk *d);

/* Adds each key that bytes of the log may still have: in any file, even one whose deletion is not durable, or in w. */
void wal_disk_tally_keys(struct wal_disk *d, const struct wal *w, struct key_tally *out);

/* The cluster has FORMAT_LEVEL_REDUNDANCY: all segments get parity files.  Until then their parity is in memory. */
void wal_disk_parity_allow(struct wal_disk *d);
void wal_disk_tick(struct wal_disk *d, uint64_t now_us); /* has the thread save the parity of new batches */

/* Has the thread write and sync a block of a scratch file, so that a hang shows on an idle node, too. */
void wal_disk_probe(struct wal_disk *d);
uint64_t wal_disk_stalled_us(struct wal_disk *d, uint64_t now_us); /* of the thread, as stall_look (disk/stall.h) */

/* Calls wal_written(w) if a submit is done, and wal_ready(w) if the next may come.  Spurious calls are harmless. */
void wal_disk_poll(struct wal_disk *d, struct wal *w);
/* True unless a submitted batch has been waiting for longer than most_us.  now_us is from clock_us. */
bool wal_disk_healthy(const struct wal_disk *d, uint64_t now_us, uint64_t most_us);
struct wal_disk_metrics *wal_disk_metrics(struct wal_disk *d);
uint64_t wal_disk_sync_us(const struct wal_disk *d); /* as wal_pace_median_us; 0 if it never syncs */

#endif
