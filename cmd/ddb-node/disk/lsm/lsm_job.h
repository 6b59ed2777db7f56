/*
 * lsm_job: what the loop of store_runs has its thread do.  The thread does one job after the other, in the order
 * given, and a piece of a merge whenever none waits.  Done jobs come back in order.
 */
#ifndef NODE_DISK_LSM_LSM_JOB_H
#define NODE_DISK_LSM_LSM_JOB_H

#include "disk/lsm/lsm_view.h"

#define LSM_PURGE_HEADROOM_BYTES (6u << 20) /* bytes of the disk that a purge leaves to the log and to flushes */

enum lsm_job_kind {
	LSM_JOB_LOOKUP, /* what do the rows of batch replace? */
	LSM_JOB_FLUSH,  /* write what is frozen */
	LSM_JOB_COMPACT,
	LSM_JOB_COUNT,   /* what the rows in the runs add up to */
	LSM_JOB_MEASURE, /* how much of one run no group has any more */
	LSM_JOB_FORGET,  /* take runs out of the manifest that no group needs */
	LSM_JOB_INSTALL_BEGIN,
	LSM_JOB_INSTALL_ROWS,
	LSM_JOB_INSTALL_END,
	LSM_JOB_INSTALL_ABORT,
	LSM_JOB_DROP,   /* forget a group */
	LSM_JOB_REMOVE, /* a run that no view has any more */
	LSM_JOB_WAKE,   /* comes back after a while */
	LSM_JOB_ECHO,   /* of the loop to itself */
	LSM_JOB_FAILED, /* done only: the thread has logged an error and ended */
};

struct lsm_job {
	struct lsm_job *next;
	enum lsm_job_kind kind;
	uint64_t group;
	uint32_t space, generation;  /* life: comes back as it was given */
	bool on_loop;                /* by the loop */
	size_t bytes;                /* set by submit */
	struct lsm_view *view;       /* LOOK, MERGE: held by the loop */
	struct store_batch *batch;   /* LOOK: out: all rows say what they replace.  INSTALL_ROWS */
	bool late;                   /* LOOK: other jobs of the group were under way when it was submitted */
	struct lsm_memtable *frozen; /* FLUSH */
	struct store_meta meta;      /* INSTALL_END: in, and out with its counts.  COUNT: out, only these */
	struct store_meta baseline;  /* COUNT: kept for the loop */
	/*
	 * MERGE, and COUNT and MEASURE without writing any: the young runs young .. young + nyoung of the view, and the
	 * old ones old .. old + nold, into runs of `level`.
	 * FORGET: these.
	 */
	size_t l0, l0_n, l1, l1_n;
	struct bytes from, until; /* owned; keys in from <= key < until; n = 0: to the end */
	enum manifest_level level;
	uint64_t part_bytes;  /* an old run ends when it has so many */
	bool last;            /* the young runs are not needed any more */
	bool purge;           /* MERGE: of one run, only to give back space; it is no step of a sweep */
	bool no_room;         /* out, of a purge: the disk has filled up meanwhile, and nothing has changed */
	struct lsm_dead dead; /* MEASURE: out.  Of a purge: as measured */
	uint32_t *live;       /* spaces that are in use, ascending; and all from next_space on */
	size_t nlive;
	uint32_t next_space;
	struct share **share; /* what groups have of shared spaces, by space and key */
	size_t nshares;
	struct manifest_run run;   /* REMOVE: number and file */
	struct manifest_run *made; /* out: new runs */
	size_t nmade;
};

struct lsm_job *lsm_job_new(enum lsm_job_kind kind);
void lsm_job_free(struct lsm_job *job); /* on the loop */

/* Of a job that is about one run. */
static inline struct lsm_run *lsm_job_run(const struct lsm_job *job)
{
	return job->l0_n > 0 ? job->view->l0[job->l0] : job->view->l1[job->l1];
}

/* The first space from `space` on that is in use. */
static inline uint32_t lsm_job_live_from(const struct lsm_job *job, uint32_t space)
{
	size_t low = 0, high = job->nlive;

	while (low < high) {
		size_t mid = low + (high - low) / 2;

		if (job->live[mid] < space)
			low = mid + 1;
		else
			high = mid;
	}
	if (low < job->nlive)
		return job->live[low];
	return space > job->next_space ? space : job->next_space;
}

/* Does some group have the row under key, which begins with its space? */
bool lsm_job_is_live(const struct lsm_job *job, struct bytes key);
/* The first key in from <= key <= last that no group has, into out.  False: there is none. */
bool lsm_job_next_dead(const struct lsm_job *job, struct bytes from, struct bytes last, struct buf *out);
/* Does some group have a row of this run, as far as its lowest and highest key tell? */
bool lsm_job_needs_run(const struct lsm_job *job, const struct manifest_run *run);

#endif
