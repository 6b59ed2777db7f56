/*
 * canary: sends one request of each kind a second, evenly spaced, whether or not the others have been answered, and
 * counts the results.  A request that this machine delayed is not counted, because it says nothing about the cluster.
 * Each kind has a thread.  canary_tick, on the loop, writes the availability file and raises alarms.
 */
#ifndef CANARY_CANARY_H
#define CANARY_CANARY_H

#include <pthread.h>
#include <stdbool.h>

#include "alarm.h"
#include "probe.h"
#include "tally.h"

#define CANARY_ENDPOINTS_MAX OPT_LIST_MAX

struct canary_options {
	const char *home, *zone, *table, *region, *profile;
	const char *const *endpoint; /* used round-robin; none: that of the home */
	size_t nendpoints;
	const char *alarm; /* a command of the shell, or NULL */
	double objective;  /* percent of requests */
	bool ledger;       /* record acknowledged writes on disk (acked.h) */
};

struct canary_thread {
	struct canary *canary;
	enum tally_op op;
	char *found; /* the home's last known endpoint; a cluster that is down has none */
	pthread_t id;
	bool started;
};

struct canary {
	struct canary_options o;
	struct probe probe;
	struct canary_thread thread[TALLY_OPS];
	uint64_t begun; /* clock_us of the first probe */
	struct alarm alarm;
	int acked; /* descriptor; -1: no --ledger */
	/* Shared by all threads, under the lock. */
	pthread_mutex_t lock;
	pthread_cond_t changed;
	bool stop;
	struct tally tally;
	struct buf why; /* the last failure */
};

int canary_start(struct canary *c, const struct canary_options *o); /* 0, or an exit code after saying why */
bool canary_tick(struct canary *c); /* once a second; true: the availability file has new lines */
/* Sleeps until that time of clock_us; for any thread.  False: the canary is stopping. */
bool canary_wait(struct canary *c, uint64_t until);
void canary_stop(struct canary *c); /* waits for answers, a second at most */
void canary_fini(struct canary *c); /* when no thread is in canary_wait any more */

#endif
