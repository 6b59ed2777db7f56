/*
 * sync_workers: threads that send the requests of one step in parallel, each with a connection to both servers.
 * A worker repeats a request while the server is unavailable or throttles, and keeps the limit of read units.
 * The first failure is logged, and ends the step.
 */
#ifndef SYNC_SYNC_WORKERS_H
#define SYNC_SYNC_WORKERS_H

#include <pthread.h>

#include "core/sync_state.h"
#include "follow/source.h"
#include "item/item_build.h"
#include "remote/batch.h"

struct sync_workers_opts {
	const struct client *first[SYNC_SIDES]; /* as in client_open_beside */
	const struct client_opts *server[SYNC_SIDES];
	size_t n, readers;       /* of sync_workers_run, and of sync_workers_run_wide at most */
	uint64_t read_units;     /* a second; 0: no limit */
	uint64_t timeout_ms;     /* how long a request may keep failing */
	bool endless;            /* a server may be unavailable for any time */
	void (*tick)(void *arg); /* the calling thread calls it a few times a second during a step */
	void *arg;
};

struct sync_worker {
	struct client_answer answer; /* of sync_worker_call */
	struct json_write w;         /* of its request */
	struct source stream[SYNC_SIDES];
	struct item_build build;
	struct batch batch;
	/* private */
	struct sync_workers *all;
	pthread_t thread;
	struct buf request;
	uint64_t reserved_units;
	uint64_t served_ms; /* when it last made progress */
	unsigned failures;  /* since then */
};

struct sync_workers *sync_workers_new(const struct sync_workers_opts *o);
void sync_workers_free(struct sync_workers *all);

/* Call job for each i below n, in that order, and wait for all.  Returns 0, or the exit code of the first failure. */
int sync_workers_run(struct sync_workers *all, size_t n, bool (*job)(struct sync_worker *w, size_t i, void *arg),
                     void *arg);
/* The same with so many workers, for shards. */
int sync_workers_run_wide(struct sync_workers *all, size_t workers, size_t n,
                          bool (*job)(struct sync_worker *w, size_t i, void *arg), void *arg);
uint64_t sync_workers_read_due(struct sync_workers *all); /* when the limit allows the next read, as clock_ms */
bool sync_workers_doubt(const struct sync_workers *all);  /* a write of the last step had an unknown outcome */

/* --- For jobs.  False: the step has failed, and the job returns false, too. */

void sync_worker_begin(struct sync_worker *w); /* "{" */
/* End the request and send it until it succeeds, or the server refuses it: look at w->answer.status. */
bool sync_worker_call(struct sync_worker *w, enum sync_side side, const struct sync_table *t, const char *op);
/* The same, but it sends the request only once to the target.  *again: it has paused, and the caller begins anew. */
bool sync_worker_write(struct sync_worker *w, const struct sync_table *t, const char *op, bool *again);
/*
 * As sync_worker_call for a read, which must succeed.  At the source it reserves the expected units, so that other
 * workers wait, and adds ReturnConsumedCapacity: pass the result to sync_worker_spend.
 */
bool sync_worker_read(struct sync_worker *w, enum sync_side side, const struct sync_table *t, const char *op,
                      uint64_t expected_units);
void sync_worker_spend(struct sync_worker *w, struct sync_table *t, double units); /* at the source */
void sync_worker_served(struct sync_worker *w);                                    /* a request has made progress */
/* A request has made none.  Pause, unless it has been so for too long. */
bool sync_worker_throttled(struct sync_worker *w, enum sync_side side, const struct sync_table *t, uint64_t pause_ms);
/* A request of w->stream[side] has failed.  Pause if another attempt may succeed. */
bool sync_worker_endure_stream(struct sync_worker *w, enum sync_side side, const struct sync_table *t);

/* These return false. */
bool sync_worker_fail(struct sync_worker *w, int code, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
bool sync_worker_refused(struct sync_worker *w, enum sync_side side, const struct sync_table *t); /* by w->answer */
bool sync_worker_malformed(struct sync_worker *w, enum sync_side side, const char *op);

#endif
