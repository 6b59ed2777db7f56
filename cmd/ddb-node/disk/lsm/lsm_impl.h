/*
 * lsm_impl: what the files of store_runs share.  Private to them.
 *   store_runs.c        writing, and what the thread reports
 *   store_runs_read.c   rows, cursors, snapshots
 *   store_runs_merge.c  what to merge next
 *   lsm_purge.c  gives back the space of dropped groups
 *   lsm_split.c  a group gets a part of another one's rows, or keeps only its system rows
 *   lsm_load.c   opening: runs that are there, and stores of earlier versions
 *   lsm_left.c   what is left of the rows of damaged stores
 */
#ifndef NODE_DISK_LSM_LSM_IMPL_H
#define NODE_DISK_LSM_LSM_IMPL_H

#include <sys/queue.h>
#include <uthash.h>

#include "disk/lsm/lsm.h"
#include "disk/lsm/runs_job.h"

/* What the loop knows of a group. */
struct known {
	UT_hash_handle hh;
	uint64_t group;
	uint32_t space;      /* where its rows are; 0: no store */
	struct share *share; /* what it has of the space; NULL: all */
	/* if its rows must be counted: what meta said when the last rows at rest were frozen */
	struct store_meta *then;
	uint32_t coming; /* of the snapshot that is being installed; 0: none */
	uint32_t life;   /* number of drops; jobs from before one are not reported */
	unsigned jobs;   /* submitted and not yet back */
	unsigned kept;   /* of these, by the loop */
	struct store_meta meta;
	uint64_t durable;        /* the slot up to which the manifest has everything */
	bool changed;            /* meta is neither in the manifest nor on its way there */
	bool installing;         /* the end of the installation was submitted */
	TAILQ_ENTRY(known) next; /* if changed */
};

struct lsm {
	struct lsm_options o;
	char *dir;
	struct store_events events;
	struct runs_thread *thread;
	struct run_pool *pool;
	struct run_pool *looking; /* for store_ops.look */
	struct known *groups;
	TAILQ_HEAD(, known) changed;
	uint32_t next_space;

	struct runs_frozen *active;      /* rows that are applied now; cursors have a reference, too */
	struct runs_frozen *past;        /* the same of histories, whose many rows would push items out of memory */
	struct runs_view *view;          /* everything older */
	bool wanted;                     /* a checkpoint */
	struct runs_job *own, **own_end; /* that the thread need not see */

	size_t uncounted; /* groups of which that is so, about */
	bool merging;
	bool dropped;            /* a group, since dead runs were looked for */
	bool emptied;            /* a group, and no flush that says so was submitted yet */
	uint64_t drops;          /* 1, and how often groups of tables have left their rows since the start */
	bool tidying, disk_full; /* lsm_tidy was called, and there may be runs to measure or purge */
	uint64_t sweep_age;      /* a sweep merges the young runs up to this age; 0: there is none */
	struct buf sweep_from;   /* where its next step begins */

	struct left *left; /* NULL: no group has lost its rows, or nothing is left of them */

	struct buf key; /* of run_key */
};

_Noreturn void lsm_failed(struct lsm *s);
struct known *lsm_known(const struct lsm *s, uint64_t group);
struct known *lsm_know(struct lsm *s, uint64_t group); /* or make it */
void lsm_changed(struct lsm *s, struct known *k, bool changed);
struct runs_frozen **lsm_active(struct lsm *s, uint64_t group); /* where its rows rest */
void lsm_leave_active(struct lsm *s, uint64_t group);           /* someone may be reading what would change */
void lsm_submit(struct lsm *s, struct runs_job *job);
struct runs_job *lsm_job(enum runs_kind kind);
void lsm_leave_space(struct lsm *s, struct known *k); /* its rows there are dead from now on */
void lsm_freeze(struct lsm *s);                       /* what rests in memory, into a run */

/* --- views: v becomes the present one; its arrays are the caller's */
void lsm_show(struct lsm *s, const struct runs_view *v);
void lsm_let_go(struct lsm *s, struct runs_view *v);

/* --- store_runs_read.c */
/* row.n = 0: deleted */
bool lsm_get_memtable(struct lsm *s, uint64_t group, uint32_t space, struct bytes key, struct bytes *row);
int lsm_get(void *ctx, uint64_t group, struct bytes key, struct buf *row);
struct store_cursor *lsm_seek(void *ctx, uint64_t group, struct bytes from, struct bytes until, bool reverse);
bool lsm_next(struct store_cursor *c, struct bytes *key, struct bytes *row);
void lsm_end(struct store_cursor *c);
void lsm_locks(void *ctx, uint64_t group, void (*each)(void *arg, struct bytes key, struct bytes row), void *arg);
struct store_cursor *lsm_snapshot(void *ctx, uint64_t group, struct store_meta *meta);

struct store_cursor *lsm_look(struct store_cursor *snapshot, struct bytes from);
bool lsm_damaged(const struct store_cursor *c);

/* --- lsm_split.c */
/* b has been applied.  at: its `split`. */
void lsm_split(struct lsm *s, struct known *k, const struct store_batch *b, struct bytes at);
void lsm_empty(void *ctx, uint64_t group);
void lsm_add(struct lsm *s, const struct known *k, struct store_batch *b); /* b's rows go to rest, in their spaces */

bool lsm_count(struct lsm *s); /* begin to count the rows of a group, if some are to be counted and can be */
void lsm_counted(struct lsm *s, struct runs_job *job);
void lsm_settle(struct lsm *s); /* all rows at rest are being frozen */

/* --- store_runs_merge.c */
void lsm_plan(struct lsm *s);                                  /* begin a merge if one is due and none is under way */
void lsm_note_live(const struct lsm *s, struct runs_job *job); /* which rows some group has */
void lsm_merged(struct lsm *s, struct runs_job *job);
void lsm_forgotten(struct lsm *s, struct runs_job *job);

/* --- lsm_purge.c */
/* the next job that measures or purges a run, without its view; NULL: none is due */
struct runs_job *lsm_purge(struct lsm *s);

/* --- lsm_left.c */
/* Before groups give up their rows: keep the files that they are in.  run: as the manifest has them. */
void lsm_left_keep(const struct lsm *s, struct manifest *m, struct runs_file *const *run, size_t n);
void lsm_left_open(struct lsm *s);   /* what is kept; it goes if no group needs it */
void lsm_left_settle(struct lsm *s); /* the same, later */
void lsm_left_close(struct lsm *s);
void lsm_left(void *ctx, uint64_t group, struct bytes from, struct store_left *out);

/* --- lsm_load.c */
int lsm_load(struct lsm *s, struct manifest **m, struct manifest_next *next);

#endif
