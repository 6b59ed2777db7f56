/*
 * worker: carries out the jobs of lsm_job.h on runs and manifest.  Only the worker thread calls these functions.
 * Every -1 has been logged; the process must then end.
 * Fault points: store.publish, store.dirsync.
 */
#ifndef NODE_DISK_LSM_WORKER_H
#define NODE_DISK_LSM_WORKER_H

#include "disk/lsm/lsm_job.h"

struct worker_install;
struct worker_flush;
struct worker_compaction;

struct worker {
	char *dir;
	int fd; /* of dir */
	struct manifest *manifest;
	struct manifest_next next;
	struct run_pool *pool;
	bool flooded;                         /* memtables fill so fast that writers wait for this thread */
	bool outlines;                        /* new runs get one */
	struct worker_install *installs;      /* uthash by group */
	struct worker_flush *flush;           /* under way; NULL: none */
	struct worker_compaction *compaction; /* under way; NULL: none */
	void (*deliver)(void *arg, struct lsm_job *job);
	void *arg;
};

int worker_open(struct worker *w);
void worker_close(struct worker *w);
int worker_fail(const struct worker *w, const char *name, const char *what); /* logs errno for that file; returns -1 */
int worker_unlink(const struct worker *w, const char *name);                 /* a missing file is no error */
/* Deletes and frees complete runs that no manifest names, the first being the oldest, and their new blob files. */
void worker_discard(const struct worker *w, struct manifest_run **made, size_t *n);
/* takes ownership; FLUSH, COMPACT, COUNT and MEASURE only begin here */
int worker_run_job(struct worker *w, struct lsm_job *job);

#define WORKER_PIECE_BYTES (1u << 20) /* rows of one piece of a flush or compaction; other jobs run between pieces */

/* --- a flush (worker_flush.c) */
int worker_flush_begin(struct worker *w, struct lsm_job *job);
int worker_flush_piece(struct worker *w);
int worker_flush_finish(struct worker *w); /* all remaining pieces */
void worker_flush_free(struct worker *w);

/* --- a compaction, count or measurement (worker_compact.c) */
void worker_compact_begin(struct worker *w, struct lsm_job *job);
int worker_compact_piece(struct worker *w, size_t *bytes); /* of the one under way; *bytes: how much it has read */
bool worker_compact_is_awaited(const struct worker *w);    /* lsm_job.awaited */
void worker_compact_abort(struct worker *w);               /* delivers the one under way, if any */
void worker_compact_free(struct worker *w);

/* --- damage (worker_salvage.c) */
int worker_salvage_run(struct worker *w, struct lsm_job *job);
int worker_salvage_swap(struct worker *w, const struct lsm_job *job);
void worker_salvage_tidy(const struct worker *w);
int worker_salvage_put_holes(struct worker *w, const struct lsm_memtable *f); /* within the transaction of its flush */

/* --- keys (worker_keys.c) */
int worker_keys_change(struct worker *w, struct lsm_job *job);
int worker_keys_count(struct worker *w, struct lsm_job *job);

/*
 * --- a run that is being written, and its new blob files (worker_output.c): each is named when it is complete and
 * synced
 */
struct worker_output {
	struct run_writer *writer;
	struct manifest_run info;
	struct buf last;                       /* its last key */
	uint64_t large_bytes, blob_file_bytes; /* as in the job */
	struct blob_writer *blob;              /* of the last of `files`; NULL: that one is complete */
	uint64_t *files;                       /* the numbers of the new blob files */
	size_t nfiles;
	struct buf ref; /* scratch */
};

/* bytes and row_bytes: as for run_create. */
int worker_output_begin(struct worker *w, struct worker_output *r, const struct lsm_job *job, uint64_t bytes,
                        size_t row_bytes);
/* or a reference */
int worker_output_add(struct worker *w, struct worker_output *r, struct bytes key, struct bytes row);
uint64_t worker_output_weight(const struct worker_output *r); /* so far */
int worker_output_end(struct worker *w, struct worker_output *r, struct manifest_run *out);
void worker_output_abort(struct worker *w, struct worker_output *r);

#endif
