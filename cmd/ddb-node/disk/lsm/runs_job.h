/*
 * runs_job: what the loop of store_runs has its thread do.  The thread does one job after the other, in the order
 * given, and a piece of a merge whenever none waits.  Done jobs come back in order.
 */
#ifndef NODE_DISK_LSM_RUNS_JOB_H
#define NODE_DISK_LSM_RUNS_JOB_H

#include "disk/lsm/runs_view.h"
#include "store/compaction_plan.h"

#define RUNS_PURGE_SPARES (6u << 20) /* bytes of the disk that a purge leaves to the log and to flushes */

enum runs_kind {
	RUNS_LOOK,  /* what do the rows of batch replace? */
	RUNS_FLUSH, /* write what is frozen */
	RUNS_MERGE,
	RUNS_COUNT,   /* what the rows in the runs add up to */
	RUNS_MEASURE, /* how much of one run no group has any more */
	RUNS_FORGET,  /* take runs out of the manifest that no group needs */
	RUNS_INSTALL_BEGIN,
	RUNS_INSTALL_ROWS,
	RUNS_INSTALL_END,
	RUNS_INSTALL_ABORT,
	RUNS_DROP,   /* forget a group */
	RUNS_REMOVE, /* a run that no view has any more */
	RUNS_WAKE,   /* comes back after a while */
	RUNS_ECHO,   /* of the loop to itself */
	RUNS_FAILED, /* done only: the thread has logged an error and ended */
};

struct runs_job {
	struct runs_job *next;
	enum runs_kind kind;
	uint64_t group;
	uint32_t space, life;       /* life: comes back as it was given */
	bool kept;                  /* by the loop */
	size_t bytes;               /* set by submit */
	struct runs_view *view;     /* LOOK, MERGE: held by the loop */
	struct store_batch *batch;  /* LOOK: out: all rows say what they replace.  INSTALL_ROWS */
	bool late;                  /* LOOK: other jobs of the group were under way when it was submitted */
	struct runs_frozen *frozen; /* FLUSH */
	struct store_meta meta;     /* INSTALL_END: in, and out with its counts.  COUNT: out, only these */
	struct store_meta then;     /* COUNT: kept for the loop */
	/*
	 * MERGE, and COUNT and MEASURE without writing any: the young runs young .. young + nyoung of the view, and the
	 * old ones old .. old + nold, into runs of `level`.
	 * FORGET: these.
	 */
	size_t young, nyoung, old, nold;
	struct bytes from, until; /* owned; keys in from <= key < until; n = 0: to the end */
	enum manifest_level level;
	uint64_t part_bytes;   /* an old run ends when it has so many */
	bool last;             /* the young runs are not needed any more */
	bool purge;            /* MERGE: of one run, only to give back space; it is no step of a sweep */
	bool no_room;          /* out, of a purge: the disk has filled up meanwhile, and nothing has changed */
	struct runs_dead dead; /* MEASURE: out.  Of a purge: as measured */
	uint32_t *live;        /* spaces that are in use, ascending; and all from next_space on */
	size_t nlive;
	uint32_t next_space;
	struct share **share; /* what groups have of shared spaces, by space and key */
	size_t nshares;
	struct manifest_run run;   /* REMOVE: number and file */
	struct manifest_run *made; /* out: new runs */
	size_t nmade;
};

void runs_job_free(struct runs_job *job); /* on the loop */

/* Of a job that is about one run. */
static inline struct runs_file *runs_job_file(const struct runs_job *job)
{
	return job->nyoung > 0 ? job->view->young[job->young] : job->view->old[job->old];
}

/* The first space from `space` on that is in use. */
static inline uint32_t runs_live_from(const struct runs_job *job, uint32_t space)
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
bool runs_is_live(const struct runs_job *job, struct bytes key);
/* The first key in from <= key <= last that no group has, into out.  False: there is none. */
bool runs_next_dead(const struct runs_job *job, struct bytes from, struct bytes last, struct buf *out);
/* Does some group have a row of this run, as far as its lowest and highest key tell? */
bool runs_is_needed(const struct runs_job *job, const struct manifest_run *run);

struct runs_thread;

struct runs_thread *runs_thread_new(const char *dir, struct manifest *manifest, struct manifest_next next,
                                    unsigned open_max, uint64_t wake_us, void (*notify)(void *arg), void *arg);
int runs_thread_start(struct runs_thread *t);
void runs_thread_pace(struct runs_thread *t, enum compaction_plan_pace pace); /* of merges, also of the one under way */
void runs_thread_submit(struct runs_thread *t, struct runs_job *job);         /* takes ownership */
struct runs_job *runs_thread_done(struct runs_thread *t, uint64_t *queued);   /* in order, as a list */
void runs_thread_free(struct runs_thread *t); /* carries out what is queued; closes the manifest */

#endif
