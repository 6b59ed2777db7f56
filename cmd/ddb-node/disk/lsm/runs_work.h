/*
 * runs_work: what the thread of store_runs does to runs and manifest.  For one thread.
 * Every -1 has been logged; the process must then end.
 * Fault points: store.publish, store.dirsync.
 */
#ifndef NODE_DISK_LSM_RUNS_WORK_H
#define NODE_DISK_LSM_RUNS_WORK_H

#include "disk/lsm/runs_job.h"

struct runs_install;
struct runs_flush;
struct runs_merge;

struct runs_work {
	char *dir;
	int fd; /* of dir */
	struct manifest *manifest;
	struct manifest_next next;
	struct run_pool *pool;
	struct runs_install *installs; /* uthash by group */
	struct runs_flush *flush;      /* under way; NULL: none */
	struct runs_merge *merge;      /* the same */
	void (*deliver)(void *arg, struct runs_job *job);
	void *arg;
};

int runs_work_open(struct runs_work *w);
void runs_work_close(struct runs_work *w);
int runs_work_run(struct runs_work *w, struct runs_job *job); /* takes ownership.  FLUSH and MERGE only begin */

#define RUNS_PIECE_BYTES (1u << 20) /* of rows: other jobs never wait longer */

/* --- a flush (runs_flush.c) */
int runs_flush_begin(struct runs_work *w, struct runs_job *job);
int runs_flush_piece(struct runs_work *w);
int runs_flush_finish(struct runs_work *w); /* all that is left */
void runs_flush_free(struct runs_work *w);

/* --- a merge (runs_merge.c) */
int runs_merge_begin(struct runs_work *w, struct runs_job *job);
int runs_merge_piece(struct runs_work *w);        /* of the merge that is under way */
bool runs_merge_frees(const struct runs_work *w); /* it is there to give back space, so somebody waits for it */
void runs_merge_free(struct runs_work *w);

/* --- a run that is being written: it gets its name when it is whole and synced */
struct runs_new {
	struct run_writer *writer;
	struct manifest_run is;
	struct buf last; /* its last key */
};

int runs_new_begin(struct runs_work *w, struct runs_new *r, uint64_t bytes, size_t row_bytes);
int runs_new_add(struct runs_new *r, struct bytes key, struct bytes row);
int runs_new_end(struct runs_work *w, struct runs_new *r, struct manifest_run *out);
void runs_new_give_up(struct runs_work *w, struct runs_new *r);

#endif
