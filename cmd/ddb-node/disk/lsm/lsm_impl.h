/*
 * lsm_impl: what the files of lsm share.  Private to them.  These functions run on the event loop.
 *   lsm.c             applies batches, freezes memtables, handles completed jobs
 *   lsm_read.c        gets, cursors, snapshots
 *   lsm_compaction.c  starts and finishes compactions
 *   lsm_purge.c       reclaims the space of dropped groups and of obsolete rows
 *   lsm_blob.c        collects the garbage of blob files
 *   lsm_keys.c        changes the key of the files, and counts them by key
 *   lsm_split.c       splits or empties a group
 *   lsm_load.c        opens the store
 *   lsm_damage.c      turns damage into holes, and closes them
 */
#ifndef NODE_DISK_LSM_LSM_IMPL_H
#define NODE_DISK_LSM_LSM_IMPL_H

#include <sys/queue.h>
#include <uthash.h>

#include "disk/lsm/lsm.h"
#include "disk/lsm/lsm_pools.h"
#include "disk/lsm/lsm_tombstones.h"
#include "disk/lsm/worker_thread.h"
#include "store/reclaim_plan.h"

#define LSM_DEAD_DIVISOR 16       /* a file is purged if this fraction of it is dead */
#define LSM_OBSOLETE_DIVISOR 8    /* or obsolete, in a quiet store */
#define LSM_DEAD_DIVISOR_FULL 256 /* either of them, in the sweep that a full disk begins */

/* What the loop knows of a group. */
struct lsm_group {
	UT_hash_handle hh;
	uint64_t group;
	uint32_t space;      /* where its rows are; 0: no store */
	struct share *share; /* its key range in the space; NULL: all of it */
	struct holes *holes;
	struct holes *install_holes; /* those of install_space */
	/* while its rows must be counted: meta as of the last freeze */
	struct store_meta *baseline;
	uint32_t install_space; /* of the snapshot that is being installed; 0: none */
	uint32_t generation;    /* number of drops; jobs from before one are not reported */
	unsigned jobs;          /* submitted and not yet back */
	unsigned on_loop;       /* those among them that need no worker */
	struct store_meta meta;
	uint64_t durable;            /* the slot up to which the manifest has everything */
	uint64_t mended_after;       /* the flushes up to this number began before its last mend */
	bool dirty;                  /* meta is neither in the manifest nor on its way there */
	bool installing;             /* the end of the installation was submitted */
	TAILQ_ENTRY(lsm_group) next; /* in lsm.dirty */
};

#define LSM_RANGES_MAX 16 /* further requests are ignored */

struct lsm_range {
	struct buf from, until;
	size_t flushes; /* that it waits for */
	uint64_t age;   /* of the newest run when its compaction began; 0: that has not begun */
};

struct lsm_ranges { /* the requests of lsm_compact_range, the oldest first */
	struct lsm_range range[LSM_RANGES_MAX];
	size_t n;
	uint64_t debt_bytes; /* what they have cost, less what time and writes have paid for */
};

struct lsm_keys {
	struct file_keys of_files; /* as in the manifest, less the changes under way */
	uint64_t wanted;
	unsigned changes;       /* KEY jobs under way */
	bool rewriting;         /* since lsm_reclaim, there may be files with an old key */
	bool had_turn;          /* the last job rewrote one */
	size_t next_run;        /* of the view: where the search for such files goes on */
	struct key_tally tally; /* empty: there is no count since the last change */
	bool counting;
	uint64_t count_at;
};

struct lsm_damage {
	struct blob_uses suspects; /* runs and blob files that could not be read; the bytes mean nothing */
	bool due, salvaging;       /* a SALVAGE job may be needed; one is under way */
	bool lacks_room;           /* for one */
	bool changed;              /* holes have, since the last freeze */
	size_t listed;             /* holes in the manifest, after the flushes under way */
	bool has_remains;          /* a TIDY job is due when no group lacks rows */
	uint64_t files;
};

struct lsm {
	struct lsm_options o;
	char *dir;
	struct store_events events;
	struct worker_thread *thread;
	struct lsm_pools pools;
	bool ssts_allowed;
	bool converting; /* since lsm_reclaim, there may be runs that are to become SSTs */
	struct lsm_group *groups;
	TAILQ_HEAD(, lsm_group) dirty;
	uint32_t next_space;

	struct lsm_memtable *active; /* the memtable for items; open cursors hold references to it */
	/* the memtable for change logs, whose many rows would push items out of memory */
	struct lsm_memtable *change_log;
	struct lsm_view *view;                      /* frozen memtables and runs */
	bool change_log_wanted;                     /* a change log waits for a checkpoint */
	uint64_t flushes_ended;                     /* they end in the order in which they began */
	bool checkpoint_wanted;                     /* a WAKE job is under way */
	struct lsm_job *loop_jobs, **loop_jobs_end; /* queue of the jobs that need no worker */
	uint64_t queued_bytes;
	uint64_t install_bytes; /* in the INSTALL_ROWS jobs under way */

	size_t uncounted; /* about how many groups have estimated row counts */
	bool compacting;  /* a COMPACT, COUNT, MEASURE or FORGET job is under way */
	/* the spaces that groups have left since the last search for dead runs lie between these; 0: there are none */
	uint32_t dropped_low, dropped_high;
	bool emptied;               /* a group was emptied, and the flush that records it is not submitted yet */
	uint64_t drops;             /* 1 + the number of spaces that groups of tables have left since the start */
	bool reclaiming, disk_full; /* reclaiming: since lsm_reclaim, there may be runs to measure or purge */
	bool settled;               /* the plan has found nothing to do, and nothing has changed since */
	struct lsm_ranges ranges;

	struct reclaim_plan reclaim;
	struct reclaim_sweep sweep;
	bool nothing_to_purge;     /* the last call of lsm_purge has found no job */
	uint64_t live_bytes;       /* for compaction_plan_limits */
	bool live_known;           /* for this view */
	uint64_t frozen_bytes;     /* of all memtables that were frozen, and of the rows that they replaced */
	uint64_t search;           /* the number of the current search for obsolete rows, from 1 */
	uint64_t unsearched_bytes; /* of the rows that flushes have replaced, or purges dropped, since it began */

	struct lsm_blob *blobs; /* uthash: the blob files that the runs of any view use */
	size_t victims_age;     /* major compactions since victims were chosen */
	bool blobs_allowed;
	bool collecting; /* blob files have had too much garbage, and purges reduce it to the target */

	struct lsm_tombstones tombstones;
	struct lsm_keys keys;
	struct lsm_damage damage;

	struct buf key; /* scratch for run_key */
};

[[noreturn]] void lsm_failed(struct lsm *s);
struct lsm_group *lsm_group_find(const struct lsm *s, uint64_t group);
struct lsm_group *lsm_group_get(struct lsm *s, uint64_t group); /* creates it if needed */
void lsm_set_dirty(struct lsm *s, struct lsm_group *k, bool dirty);
struct lsm_memtable **lsm_active(struct lsm *s, uint64_t group); /* the group's memtable */
/* call before adding rows: replaces the memtable if a cursor reads it */
void lsm_unshare_memtable(struct lsm *s, uint64_t group);
void lsm_submit(struct lsm *s, struct lsm_job *job);
void lsm_abandon_space(struct lsm *s, struct lsm_group *k); /* its rows there are dead from now on */
void lsm_freeze(struct lsm *s);                             /* freezes both memtables and submits their flush */
void lsm_flush_soon(struct lsm *s);                         /* does that within lsm_options.wake_us */

void lsm_change_view(struct lsm *s, const struct lsm_change *c);
void lsm_release_view(struct lsm *s, struct lsm_view *v);

/* --- lsm_read.c */
/* Searches the active and the frozen memtables.  row->n = 0: a tombstone. */
bool lsm_get_memtable(struct lsm *s, uint64_t group, uint32_t space, struct bytes key, struct bytes *row);
void lsm_attempt(void *ctx, struct store_attempt *a);
int lsm_get(void *ctx, uint64_t group, struct bytes key, struct buf *row);
struct store_cursor *lsm_seek(void *ctx, uint64_t group, struct bytes from, struct bytes until, bool reverse);
bool lsm_next(struct store_cursor *c, struct bytes *key, struct bytes *row);
bool lsm_step(struct store_cursor *c, struct bytes *key, struct bytes *row);
void lsm_cursor_close(struct store_cursor *c);
bool lsm_locks(void *ctx, uint64_t group, void (*each)(void *arg, struct bytes key, struct bytes row), void *arg);
struct store_cursor *lsm_snapshot(void *ctx, uint64_t group, struct store_meta *meta);

struct store_cursor *lsm_look(struct store_cursor *snapshot, struct bytes from);
struct store_cursor *lsm_remains(void *ctx, uint64_t group, struct hole range, struct store_meta *meta);
bool lsm_damaged(const struct store_cursor *c);

/* --- lsm_split.c */
/* Splits the group at the key `at`, after b has been applied. */
void lsm_split(struct lsm *s, struct lsm_group *k, const struct store_batch *b, struct bytes at);
void lsm_empty(void *ctx, uint64_t group);
/* adds the rows of b to the memtable */
void lsm_add(struct lsm *s, const struct lsm_group *k, struct store_batch *b);

bool lsm_count(struct lsm *s); /* true: it has begun to count the rows of a group that was split */
void lsm_count_again(struct lsm *s, struct lsm_group *k); /* damage may have made its counts wrong */
void lsm_counted(struct lsm *s, struct lsm_job *job);
void lsm_count_baseline(struct lsm *s); /* call when the memtable of items is frozen */

/* --- lsm_compaction.c */
void lsm_plan(struct lsm *s); /* begins a compaction if one is due and none is under way */
/*
 * Reads pass many tombstones in from <= key < until (keys with their space; until.n = 0: to the end).  Compaction soon
 * drops those that are in runs or frozen memtables now.  The call may be repeated: the work is rate-limited.
 */
void lsm_compact_range(struct lsm *s, struct bytes from, struct bytes until);
void lsm_list_live(const struct lsm *s, struct lsm_job *job); /* tells the job which spaces and ranges are in use */
uint64_t lsm_run_bytes(const struct lsm *s);                  /* the size of an ordinary run */
void lsm_note_dropped(struct lsm *s, uint32_t space);         /* some of its rows, or all, are dead from now on */
/* The job's output replaces its input, and for a flush the oldest frozen memtable. */
void lsm_replace(struct lsm *s, struct lsm_job *job);
void lsm_compacted(struct lsm *s, struct lsm_job *job);                /* a COMPACT or FORGET job is back */
void lsm_compaction_aborted(struct lsm *s, const struct lsm_job *job); /* it is back without a result */
void lsm_compaction_close(struct lsm *s);

/* --- lsm_purge.c */
/* the next job that measures or purges a run, without its view; NULL: none is due */
struct lsm_job *lsm_purge(struct lsm *s);
struct lsm_job *lsm_purge_old_format(struct lsm *s); /* the same for a run that is to become an SST */
struct lsm_job *lsm_purge_old_key(struct lsm *s);    /* and for one that has an old key, or uses a blob file that has */
uint64_t lsm_item_bytes(const struct lsm *s, uint64_t row_overhead_bytes); /* by the counts of all groups */
void lsm_purge_tick(struct lsm *s);                                        /* once a second */
void lsm_purge_measured(struct lsm *s, const struct lsm_job *job);         /* a MEASURE job is back */
void lsm_purge_ended(struct lsm *s, const struct lsm_job *job); /* a purge of obsolete rows is back, or was aborted */
/* May a purge write so much?  On a full disk it spends the reserve, if that helps. */
bool lsm_purge_find_room(const struct lsm *s, uint64_t bytes);

/* --- lsm_blob.c */
void lsm_blob_count(struct lsm *s, const struct lsm_change *c); /* of the current view */
/* A run of the current view is about to lose its dead rows, and then uses `after`. */
void lsm_blob_dropped(struct lsm *s, const struct blob_uses *before, const struct blob_uses *after);
void lsm_blob_release(struct lsm *s, const struct blob_uses *u); /* their run is in no view any more */
void lsm_blob_close(struct lsm *s);
/* Each choice of victims replaces the last one. */
void lsm_blob_choose_for_major(struct lsm *s);  /* call it before each major compaction */
bool lsm_blob_choose_for_purges(struct lsm *s); /* false: none is needed, or the disk has no room */
/* Adds to out what the run uses of victims, and if small_too, of very small files. */
void lsm_blob_list_victims(const struct lsm *s, const struct lsm_run *f, bool small_too, struct blob_uses *out);
/* Chooses files with an old key whose rows fit into room_bytes, unless earlier ones are left.  False: there is none. */
bool lsm_blob_choose_due(struct lsm *s, uint64_t room_bytes);
void lsm_blob_list_due(const struct lsm *s, const struct lsm_run *f, struct blob_uses *out); /* as for victims */

/* --- lsm_keys.c */
/* Does the keyring have the keys of these runs and their blob files, or can it get them?  Logs it if not. */
bool lsm_keys_are_at_hand(const char *dir, const struct file_keys *keys, struct lsm_run *const *run, size_t n);
int lsm_keys_open(struct lsm *s, struct manifest *m, const struct manifest_next *next); /* before the worker starts */
void lsm_keys_close(struct lsm *s);
bool lsm_keys_is_old(const struct lsm *s, uint64_t file);        /* new files get another key */
bool lsm_keys_may_have_old(const struct lsm *s);                 /* false: no file is such a one */
void lsm_keys_changed(struct lsm *s, const struct lsm_job *job); /* a KEY job is back */
void lsm_keys_counted(struct lsm *s, struct lsm_job *job);       /* a TALLY job is back */

/* --- lsm_damage.c */
void lsm_damage_met(struct lsm *s, struct run_pool *pool); /* a read of the loop has failed */
bool lsm_damage_salvage(struct lsm *s); /* begins a SALVAGE job if one is due.  True: one is under way */
void lsm_damage_salvaged(struct lsm *s, struct lsm_job *job);
void lsm_damage_tick(struct lsm *s); /* about once a second */
/* Gives the group its part of `lost`, whose keys have their spaces.  False: it has none. */
bool lsm_damage_assign(struct lsm *s, struct lsm_group *k, const struct holes *lost);
void lsm_damage_close_holes(struct lsm *s, struct lsm_group *k, struct hole range);
void lsm_damage_list(struct lsm *s, struct lsm_memtable *f); /* the flush of f is to record all holes */
const struct holes *lsm_damage_holes(void *ctx, uint64_t group);
uint64_t lsm_damage_install_backlog(void *ctx);
void lsm_damage_install_holes(void *ctx, uint64_t group, const struct holes *holes);
/* Before the INSTALL_END of a snapshot with holes is submitted.  Decides whether the old rows are retained. */
void lsm_damage_before_install(struct lsm *s, const struct lsm_group *k, struct lsm_job *job);
void lsm_damage_retain(struct lsm *s, struct lsm_group *k, uint64_t id); /* k's rows go to that id */
void lsm_damage_mend(void *ctx, struct store_batch *b, struct hole range);

/* --- lsm_load.c */
int lsm_load(struct lsm *s, struct manifest **m, struct manifest_next *next);

#endif
