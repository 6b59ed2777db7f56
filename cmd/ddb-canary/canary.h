/*
 * canary: asks one request of each kind a second, at even times, whether or not others have been answered, and counts
 * what comes.  A request that this machine kept from being sent or answered in time is not counted: it says nothing
 * about the cluster.  Six threads ask.  canary_tick, from the loop, writes the file of availability and raises alarms.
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
	const char *const *endpoint; /* asked in turns; none: that of the home */
	size_t nendpoints;
	const char *alarm; /* a command of the shell, or NULL */
	double objective;  /* percent of requests */
	bool ledger;       /* note on disk what was acknowledged (acked.h) */
};

struct canary_thread {
	struct canary *canary;
	enum tally_op op;
	char *found; /* the home's endpoint, as it was last; a cluster that is down has none */
	pthread_t id;
	bool started;
};

struct canary {
	struct canary_options o;
	struct probe probe;
	struct canary_thread thread[TALLY_OPS];
	uint64_t begun; /* clock_us: the first beat */
	struct alarm alarm;
	int acked; /* descriptor; -1: nothing is noted */
	/* Of all threads: */
	pthread_mutex_t lock;
	pthread_cond_t changed;
	bool stop;
	struct tally tally;
	struct buf why; /* what was wrong last */
};

int canary_start(struct canary *c, const struct canary_options *o); /* 0, or an exit code after saying why */
bool canary_tick(struct canary *c); /* once a second; true: the file of availability has new lines */
/* for any thread, until that time of clock_us.  False: the canary stops */
bool canary_wait(struct canary *c, uint64_t until);
void canary_stop(struct canary *c); /* waits for answers, a second at most */
void canary_fini(struct canary *c); /* nobody waits any more */

#endif
