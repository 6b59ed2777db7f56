/*
 * store_runs_impl: what the files of store_runs share.  Private to them.
 *   store_runs.c        writing, and what the thread reports
 *   store_runs_read.c   rows, cursors, snapshots
 *   store_runs_merge.c  what to merge next
 *   store_runs_purge.c  gives back the space of dropped groups
 *   store_runs_split.c  a group gets a part of another one's rows, or keeps only its system rows
 *   store_runs_load.c   opening: runs that are there, and stores of earlier versions
 *   store_runs_left.c   what is left of the rows of damaged stores
 */
#ifndef DISK_STORE_RUNS_IMPL_H
#define DISK_STORE_RUNS_IMPL_H

#include <sys/queue.h>
#include <uthash.h>

#include "disk/lsm/runs_job.h"
#include "disk/lsm/store_runs.h"

/* What the loop knows of a group. */
struct known {
	UT_hash_handle hh;
	uint64_t group;
	uint32_t space;                          /* where its rows are; 0: no store */
	struct share *share;                     /* what it has of the space; NULL: all */
	struct store_meta *then;                 /* if its rows must be counted: what meta said when the last rows at rest were frozen */
	uint32_t coming;                         /* of the snapshot that is being installed; 0: none */
	uint32_t life;                           /* number of drops; jobs from before one are not reported */
	unsigned jobs;                           /* submitted and not yet back */
	unsigned kept;                           /* of these, by the loop */
	struct store_meta meta;
	uint64_t durable;                        /* the slot up to which the manifest has everything */
	bool changed;                            /* meta is neither in the manifest nor on its way there */
	bool installing;                         /* the end of the installation was submitted */
	TAILQ_ENTRY(known) next;                 /* if changed */
};

struct store_runs {
	struct store_runs_options o;
	char *dir;
	struct store_events events;
	struct runs_thread *thread;
	struct run_pool *pool;
	struct run_pool *looking;                /* for store_ops.look */
	struct known *groups;
	TAILQ_HEAD(, known) changed;
	uint32_t next_space;

	struct runs_frozen *active;              /* rows that are applied now; cursors have a reference, too */
	struct runs_frozen *past;                /* the same of histories, whose many rows would push items out of memory */
	struct runs_view *view;                  /* everything older */
	bool wanted;                             /* a checkpoint */
	struct runs_job *own, **own_end;         /* that the thread need not see */

	size_t uncounted;                        /* groups of which that is so, about */
	bool merging;
	bool dropped;                            /* a group, since dead runs were looked for */
	bool emptied;                            /* a group, and no flush that says so was submitted yet */
	uint64_t drops;                          /* 1, and how often groups of tables have left their rows since the start */
	bool tidying, disk_full;                 /* store_runs_tidy was called, and there may be runs to measure or purge */
	uint64_t sweep_age;                      /* a sweep merges the young runs up to this age; 0: there is none */
	struct buf sweep_from;                   /* where its next step begins */

	struct left *left;                       /* NULL: no group has lost its rows, or nothing is left of them */

	struct buf key;                          /* of run_key */
};

_Noreturn void store_runs_failed(struct store_runs *s);
struct known *store_runs_known(const struct store_runs *s, uint64_t group);
struct known *store_runs_know(struct store_runs *s, uint64_t group);           /* or make it */
void store_runs_changed(struct store_runs *s, struct known *k, bool changed);
struct runs_frozen **store_runs_active(struct store_runs *s, uint64_t group);  /* where its rows rest */
void store_runs_leave_active(struct store_runs *s, uint64_t group);            /* someone may be reading what would change */
void store_runs_submit(struct store_runs *s, struct runs_job *job);
struct runs_job *store_runs_job(enum runs_kind kind);
void store_runs_leave_space(struct store_runs *s, struct known *k);            /* its rows there are dead from now on */
void store_runs_freeze(struct store_runs *s);                  /* what rests in memory, into a run */

/* --- views: v becomes the present one; its arrays are the caller's */
void store_runs_show(struct store_runs *s, const struct runs_view *v);
void store_runs_let_go(struct store_runs *s, struct runs_view *v);

/* --- store_runs_read.c */
/* row.n = 0: deleted */
bool store_runs_get_resting(struct store_runs *s, uint64_t group, uint32_t space, struct bytes key, struct bytes *row);
int store_runs_get(void *ctx, uint64_t group, struct bytes key, struct buf *row);
struct store_cursor *store_runs_seek(void *ctx, uint64_t group, struct bytes from, struct bytes until, bool reverse);
bool store_runs_next(struct store_cursor *c, struct bytes *key, struct bytes *row);
void store_runs_end(struct store_cursor *c);
void store_runs_locks(void *ctx, uint64_t group, void (*each)(void *arg, struct bytes key, struct bytes row), void *arg);
struct store_cursor *store_runs_snapshot(void *ctx, uint64_t group, struct store_meta *meta);

struct store_cursor *store_runs_look(struct store_cursor *snapshot, struct bytes from);
bool store_runs_damaged(const struct store_cursor *c);

/* --- store_runs_split.c */
/* b has been applied.  at: its `split`. */
void store_runs_split(struct store_runs *s, struct known *k, const struct store_batch *b, struct bytes at);
void store_runs_empty(void *ctx, uint64_t group);
void store_runs_add(struct store_runs *s, const struct known *k, struct store_batch *b);       /* b's rows go to rest, in their spaces */

bool store_runs_count(struct store_runs *s);                   /* begin to count the rows of a group, if some are to be counted and can be */
void store_runs_counted(struct store_runs *s, struct runs_job *job);
void store_runs_settle(struct store_runs *s);                  /* all rows at rest are being frozen */

/* --- store_runs_merge.c */
void store_runs_plan(struct store_runs *s);                    /* begin a merge if one is due and none is under way */
void store_runs_note_live(const struct store_runs *s, struct runs_job *job);   /* which rows some group has */
void store_runs_merged(struct store_runs *s, struct runs_job *job);
void store_runs_forgotten(struct store_runs *s, struct runs_job *job);

/* --- store_runs_purge.c */
struct runs_job *store_runs_purge(struct store_runs *s);       /* the next job that measures or purges a run, without its view; NULL: none is due */

/* --- store_runs_left.c */
/* Before groups give up their rows: keep the files that they are in.  run: as the manifest has them. */
void store_runs_left_keep(const struct store_runs *s, struct manifest *m, struct runs_file *const *run, size_t n);
void store_runs_left_open(struct store_runs *s);               /* what is kept; it goes if no group needs it */
void store_runs_left_settle(struct store_runs *s);             /* the same, later */
void store_runs_left_close(struct store_runs *s);
void store_runs_left(void *ctx, uint64_t group, struct bytes from, struct store_left *out);

/* --- store_runs_load.c */
int store_runs_load(struct store_runs *s, struct manifest **m, struct manifest_next *next);

#endif
