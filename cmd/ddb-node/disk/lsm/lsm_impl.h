/*
 * lsm_impl: what the files of store_runs share.  Private to them.
 *   store_runs.c        writing, and what the thread reports
 *   store_runs_read.c   rows, cursors, snapshots
 *   store_runs_merge.c  what to merge next
 *   lsm_purge.c  gives back the space of dropped groups
 *   lsm_split.c  a group gets a part of another one's rows, or keeps only its system rows
 *   lsm_load.c   opening: runs that are there, and stores of earlier versions
 *   lsm_salvage_read.c   what is left of the rows of damaged stores
 */
#ifndef NODE_DISK_LSM_LSM_IMPL_H
#define NODE_DISK_LSM_LSM_IMPL_H

#include <sys/queue.h>
#include <uthash.h>

#include "disk/lsm/lsm.h"
#include "disk/lsm/worker_thread.h"

/* What the loop knows of a group. */
struct lsm_group {
	UT_hash_handle hh;
	uint64_t group;
	uint32_t space;      /* where its rows are; 0: no store */
	struct share *share; /* what it has of the space; NULL: all */
	/* if its rows must be counted: what meta said when the last rows at rest were frozen */
	struct store_meta *baseline;
	uint32_t install_space; /* of the snapshot that is being installed; 0: none */
	uint32_t generation;    /* number of drops; jobs from before one are not reported */
	unsigned jobs;          /* submitted and not yet back */
	unsigned on_loop;       /* of these, by the loop */
	struct store_meta meta;
	uint64_t durable;            /* the slot up to which the manifest has everything */
	bool dirty;                  /* meta is neither in the manifest nor on its way there */
	bool installing;             /* the end of the installation was submitted */
	TAILQ_ENTRY(lsm_group) next; /* if changed */
};

struct lsm {
	struct lsm_options o;
	char *dir;
	struct store_events events;
	struct worker_thread *thread;
	struct run_pool *pool;
	struct run_pool *scrub_pool; /* for store_ops.look */
	struct lsm_group *groups;
	TAILQ_HEAD(, lsm_group) dirty;
	uint32_t next_space;

	struct lsm_memtable *active;     /* rows that are applied now; cursors have a reference, too */
	struct lsm_memtable *change_log; /* the same of histories, whose many rows would push items out of memory */
	struct lsm_view *view;           /* everything older */
	bool checkpoint_wanted;          /* a checkpoint */
	struct lsm_job *loop_jobs, **loop_jobs_end; /* that the thread need not see */

	size_t uncounted; /* groups of which that is so, about */
	bool compacting;
	bool dropped;               /* a group, since dead runs were looked for */
	bool emptied;               /* a group, and no flush that says so was submitted yet */
	uint64_t drops;             /* 1, and how often groups of tables have left their rows since the start */
	bool reclaiming, disk_full; /* lsm_tidy was called, and there may be runs to measure or purge */
	uint64_t major_age;         /* a sweep merges the young runs up to this age; 0: there is none */
	struct buf major_from;      /* where its next step begins */

	struct lsm_salvage *salvage; /* NULL: no group has lost its rows, or nothing is left of them */

	struct buf key; /* of run_key */
};

_Noreturn void lsm_failed(struct lsm *s);
struct lsm_group *lsm_group_find(const struct lsm *s, uint64_t group);
struct lsm_group *lsm_group_get(struct lsm *s, uint64_t group); /* or make it */
void lsm_set_dirty(struct lsm *s, struct lsm_group *k, bool dirty);
struct lsm_memtable **lsm_active(struct lsm *s, uint64_t group); /* where its rows rest */
void lsm_unshare_memtable(struct lsm *s, uint64_t group);        /* someone may be reading what would change */
void lsm_submit(struct lsm *s, struct lsm_job *job);
void lsm_abandon_space(struct lsm *s, struct lsm_group *k); /* its rows there are dead from now on */
void lsm_freeze(struct lsm *s);                             /* what rests in memory, into a run */

/* --- views: v becomes the present one; its arrays are the caller's */
void lsm_set_view(struct lsm *s, const struct lsm_view *v);
void lsm_release_view(struct lsm *s, struct lsm_view *v);

/* --- store_runs_read.c */
/* row.n = 0: deleted */
bool lsm_get_memtable(struct lsm *s, uint64_t group, uint32_t space, struct bytes key, struct bytes *row);
int lsm_get(void *ctx, uint64_t group, struct bytes key, struct buf *row);
struct store_cursor *lsm_seek(void *ctx, uint64_t group, struct bytes from, struct bytes until, bool reverse);
bool lsm_next(struct store_cursor *c, struct bytes *key, struct bytes *row);
void lsm_cursor_close(struct store_cursor *c);
void lsm_locks(void *ctx, uint64_t group, void (*each)(void *arg, struct bytes key, struct bytes row), void *arg);
struct store_cursor *lsm_snapshot(void *ctx, uint64_t group, struct store_meta *meta);

struct store_cursor *lsm_look(struct store_cursor *snapshot, struct bytes from);
bool lsm_damaged(const struct store_cursor *c);

/* --- lsm_split.c */
/* b has been applied.  at: its `split`. */
void lsm_split(struct lsm *s, struct lsm_group *k, const struct store_batch *b, struct bytes at);
void lsm_empty(void *ctx, uint64_t group);
/* b's rows go to rest, in their spaces */
void lsm_add(struct lsm *s, const struct lsm_group *k, struct store_batch *b);

bool lsm_count(struct lsm *s); /* begin to count the rows of a group, if some are to be counted and can be */
void lsm_counted(struct lsm *s, struct lsm_job *job);
void lsm_count_baseline(struct lsm *s); /* all rows at rest are being frozen */

/* --- store_runs_merge.c */
void lsm_plan(struct lsm *s);                                 /* begin a merge if one is due and none is under way */
void lsm_list_live(const struct lsm *s, struct lsm_job *job); /* which rows some group has */
void lsm_compacted(struct lsm *s, struct lsm_job *job);
void lsm_forgotten(struct lsm *s, struct lsm_job *job);

/* --- lsm_purge.c */
/* the next job that measures or purges a run, without its view; NULL: none is due */
struct lsm_job *lsm_purge(struct lsm *s);

/* --- lsm_salvage_read.c */
/* Before groups give up their rows: keep the files that they are in.  run: as the manifest has them. */
void lsm_salvage_keep(const struct lsm *s, struct manifest *m, struct lsm_run *const *run, size_t n);
void lsm_salvage_open(struct lsm *s); /* what is kept; it goes if no group needs it */
void lsm_salvage_tick(struct lsm *s); /* the same, later */
void lsm_salvage_close(struct lsm *s);
void lsm_salvage_read(void *ctx, uint64_t group, struct bytes from, struct store_left *out);

/* --- lsm_load.c */
int lsm_load(struct lsm *s, struct manifest **m, struct manifest_next *next);

#endif
