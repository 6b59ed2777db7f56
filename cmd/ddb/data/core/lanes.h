/*
 * lanes: carries batches (remote/batch.h) to the server in parallel, each in a lane, until it is done.
 *
 * The caller fills `next`, and dispatches it when it is full or the input pauses.  The lanes keep to a rate, pause
 * after throttling, and give up when nothing moves.  Memory is one batch for each lane.
 * Functions that return int return 0, or an exit code after logging why.
 * Does not: know what the requests are.
 */
#ifndef DDB_DATA_CORE_LANES_H
#define DDB_DATA_CORE_LANES_H

#include "data/core/pool.h"
#include "remote/batch.h"
#include "remote/data.h"

#define LANES_IDLE_MS 100 /* callers send a partial batch after this long without input */
#define LANES_FOR_BATCHES 4
#define LANES_FOR_ITEMS 32 /* each write waits for a sync, which many can share */

struct lanes_opts {
	uint64_t parallel; /* 0: as the work has it */
	uint64_t rate;     /* lines a second; 0: any */
	uint64_t patience_ms;
};

#define LANES_OPTS_INIT { .patience_ms = 300000 }

#define LANES_OPTS(o)                                                                                                  \
	OPT_U64(0, "rate", "N", "process at most N items per second", &(o).rate, 1, 1000000),                          \
		OPT_U64(0, "parallel", "N",                                                                            \
	                "number of parallel requests (default: 4 for batches, 32 for single items)", &(o).parallel, 1, \
	                POOL_MAX),                                                                                     \
		OPT_MS(0, "patience", "TIME", "fail if all items are throttled for this long (default: 5m)",           \
	               &(o).patience_ms, 1, 7 * 86400000ull)

struct lane {
	enum { LANE_IDLE, LANE_WAITING, LANE_SENT, LANE_FAILED, LANE_DONE } state;
	struct batch batch;
	struct buf result; /* the caller's; empty when a batch begins */
	uint64_t turn;     /* how many lines were dispatched before this batch */
	uint64_t ready_ms; /* if WAITING: when to send */
	uint64_t begun_ms; /* when the batch was first due */
};

struct lanes_work {
	const char *op;
	const char *done; /* what has happened to a line that is done: "written" */
	unsigned parallel;
	void (*request)(void *arg, const struct lane *lane); /* write the members of d->body */
	/* Take d->answer.  *moved: it has settled some line. */
	int (*answer)(void *arg, struct lane *lane, enum batch_result *result, bool *moved);
	/* Gets the batches that are done, in the order of their dispatch.  NULL: the order does not matter. */
	int (*retire)(void *arg, const struct lane *lane);
	int (*tick)(void *arg); /* called before each wait; a result other than 0 is passed on */
};

struct lanes {
	struct batch next;
	struct lane v[POOL_MAX];

	/* private */
	struct data *d;
	struct lanes_opts opts;
	const struct lanes_work *work;
	void *arg;
	struct pool *pool;
	uint64_t start_ms, moved_ms, dispatched;
};

/* l must be zeroed.  d and work are borrowed. */
int lanes_open(struct lanes *l, struct data *d, struct lanes_opts opts, const struct lanes_work *work, void *arg);
void lanes_close(struct lanes *l); /* l need not be open */

bool lanes_is_full(const struct lanes *l);               /* is it time to dispatch `next`? */
int lanes_dispatch(struct lanes *l);                     /* hand `next` to an idle lane; waits for one */
int lanes_await_key(struct lanes *l, uint64_t key_hash); /* until all lines with this key are done */
int lanes_drain(struct lanes *l);                        /* until all lines are done */

/* After a failure or a signal: wait briefly for the answers that are due, and retire all batches that are done. */
void lanes_settle(struct lanes *l);
uint64_t lanes_first_open(const struct lanes *l,
                          uint64_t line); /* the first line that is not done, or `line` if less */

#endif
