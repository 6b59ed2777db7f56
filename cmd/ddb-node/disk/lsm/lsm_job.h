/*
 * lsm_job: what the event loop asks of the worker.  The worker runs the jobs in the order given, and a piece of a flush
 * or compaction whenever no job waits.  A job carries all that the worker needs, including the list of live spaces: a
 * row is live if some group owns it, and dead otherwise.
 */
#ifndef NODE_DISK_LSM_LSM_JOB_H
#define NODE_DISK_LSM_LSM_JOB_H

#include "base/mem.h"
#include "disk/lsm/lsm_view.h"
#include "store/compaction_cuts.h"

#define LSM_JOB_SAVED_PREFIX "left-" /* of the directories in which earlier versions saved damaged stores */
#define LSM_JOB_GAPS_FILE "gaps"
#define LSM_JOB_HOLE_FIRST ((uint64_t)1 << 62) /* the number of the first hole in the manifest */

enum lsm_job_kind {
	LSM_JOB_LOOKUP, /* find the rows that a batch replaces */
	LSM_JOB_FLUSH,  /* write a frozen memtable to a run */
	LSM_JOB_COMPACT,
	LSM_JOB_COUNT,   /* count the rows of a group in the runs */
	LSM_JOB_MEASURE, /* measure the dead rows of one run, or its obsolete ones */
	LSM_JOB_FORGET,  /* remove runs without live rows from the manifest */
	LSM_JOB_SALVAGE, /* copy the sound rows of a run to a new one; aborts a compaction */
	LSM_JOB_SWAP,    /* put that copy into the manifest, in place of the run */
	LSM_JOB_TIDY,    /* delete what was kept of damaged files */
	LSM_JOB_INSTALL_BEGIN,
	LSM_JOB_INSTALL_ROWS,
	LSM_JOB_INSTALL_END,
	LSM_JOB_INSTALL_ABORT,
	LSM_JOB_DROP,    /* remove a group from the manifest */
	LSM_JOB_REMOVE,  /* delete a run or blob file that is in no view any more */
	LSM_JOB_KEY,     /* change the key of new files */
	LSM_JOB_TALLY,   /* count the bytes under each key */
	LSM_JOB_BACKUP,  /* begin to keep a backup of the manifest */
	LSM_JOB_EXAMINE, /* compare the manifest with that */
	LSM_JOB_RESIZE,  /* change the size of the worker's cache */
	LSM_JOB_WAKE,    /* a timer: comes back after wake_us */
	LSM_JOB_ECHO,    /* never reaches the worker: reports a checkpoint that exists already */
	LSM_JOB_FAILED,  /* from the worker only: it has logged an error and ended */
};

struct lsm_job {
	struct lsm_job *next;
	enum lsm_job_kind kind;
	uint64_t group;
	uint32_t space, generation;     /* generation: of the group, when the job was submitted */
	bool on_loop;                   /* it completes without the worker */
	size_t bytes;                   /* set by submit */
	struct lsm_view *view;          /* LOOKUP, and jobs with input: the loop holds the reference */
	struct store_batch *batch;      /* LOOKUP: the worker sets `was` of each row.  INSTALL_ROWS */
	bool late;                      /* LOOKUP: other jobs of the group were under way when it was submitted */
	struct lsm_memtable *frozen;    /* FLUSH */
	struct store_meta meta;         /* INSTALL_END: in, and out with its counts.  COUNT: out, the counts only */
	struct manifest_group retained; /* INSTALL_END: the old rows under their new id; group 0: they are dropped */
	struct store_meta baseline;     /* COUNT: not used by the worker */
	/* COMPACT, COUNT, MEASURE, FORGET: runs of the view.  Of two that overlap, the newer one comes first. */
	struct lsm_run **input;
	size_t ninput;
	struct bytes from, until;     /* COUNT: owned; keys in from <= key < until */
	enum manifest_level level;    /* COMPACT: of the output, which replaces all the input, */
	uint64_t age;                 /* and its age */
	struct compaction_cuts cuts;  /* COMPACT, INSTALL_ROWS: where a run of the output ends */
	bool purge;                   /* COMPACT: rewrites one run to reclaim space */
	bool for_key;                 /* such a purge is for an old key instead: the rows that it copies are not dead */
	bool for_obsolete;            /* a purge also drops obsolete rows; MEASURE takes a sample for them */
	bool awaited;                 /* somebody waits for it, so it pauses less */
	bool mended;                  /* EXAMINE, out */
	bool aborted;                 /* out: by damage, or because the disk filled up; nothing has changed */
	uint64_t suspect;             /* out: a file that could not be read; 0: none */
	struct holes *holes;          /* SALVAGE: out.  SWAP: in.  Keys with their space */
	struct lsm_dead dead;         /* MEASURE: out */
	struct lsm_obsolete obsolete; /* MEASURE: out */
	uint64_t keep_bytes;          /* COMPACT: it is aborted when the disk has less room */
	uint32_t *live;               /* spaces that are in use, ascending; and all from next_space on */
	size_t nlive;
	uint32_t next_space;
	struct share **share; /* the ranges that groups own in shared spaces, by space and key */
	size_t nshares;
	bool sst;                  /* set by submit: new runs are in format 2 */
	uint64_t large_bytes;      /* set by submit: rows of this size go to blob files; 0: none do */
	uint64_t blob_file_bytes;  /* set by submit: a blob file ends at this size */
	struct blob_uses victims;  /* COMPACT, SALVAGE: the rows in these blob files are copied */
	struct manifest_run run;   /* REMOVE: number and file */
	struct manifest_run *made; /* out: the new runs */
	size_t nmade;
	struct file_key key;    /* KEY: in, and out with its first file */
	struct key_tally tally; /* TALLY: out; empty if it has failed */
	uint64_t took_us;       /* TALLY: out */
	uint64_t cache_bytes;   /* RESIZE */
};

struct lsm_job *lsm_job_new(enum lsm_job_kind kind);
void lsm_job_free(struct lsm_job *job); /* on the loop */

/* Adds to the input those runs of the layers that may have keys in low <= key <= high. */
void lsm_job_add_layers(struct lsm_job *job, struct lsm_layers in, struct bytes low, struct bytes high);

/* The first space from `space` on that is in use. */
static inline uint32_t lsm_job_live_from(const struct lsm_job *job, uint32_t space)
{
	size_t i;

	ARRAY_BISECT(i, job->nlive, job->live[i] < space);
	if (i < job->nlive)
		return job->live[i];
	return space > job->next_space ? space : job->next_space;
}

/* Does some group own the row under key?  key begins with its space. */
bool lsm_job_is_live(const struct lsm_job *job, struct bytes key);
/* Puts into out the first key in from <= key <= last that no group owns.  False: there is none. */
bool lsm_job_next_dead(const struct lsm_job *job, struct bytes from, struct bytes last, struct buf *out);
/* May the run have a live row, judging by its lowest and highest key? */
bool lsm_job_needs_run(const struct lsm_job *job, const struct manifest_run *run);
bool lsm_job_is_remains(const char *name); /* of a damaged file that is kept, or of a saved store */

#endif
