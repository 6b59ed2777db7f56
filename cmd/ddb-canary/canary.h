/*
 * canary: sends one request of each kind a second, evenly spaced, whether or not the others have been answered, and
 * counts the results.  A request that this machine delayed is not counted, because it says nothing about the cluster.
 * Each kind has a thread.  If there are several regions, each of them has a thread for its beacon.
 * canary_tick, on the loop, writes the availability file and raises alarms.
 */
#ifndef CANARY_CANARY_H
#define CANARY_CANARY_H

#include <pthread.h>

#include "alarm.h"
#include "probe.h"
#include "regions.h"
#include "tally.h"

struct canary_options {
	const char *home, *zone, *table;
	const struct regions *regions;
	const char *alarm; /* a command of the shell, or NULL */
	double objective;  /* percent of requests */
	bool ledger;       /* record acknowledged writes on disk (acked.h) */
};

struct canary_thread {
	struct canary *canary;
	unsigned number; /* of its kind of request, or of the region of its beacon */
	struct regions_clients clients;
	pthread_t id;
};

struct canary {
	struct canary_options o;
	unsigned regions; /* 0 before canary_start */
	struct probe probe[FAILOVER_REGIONS_MAX];
	int acked[FAILOVER_REGIONS_MAX]; /* descriptors; -1: no --ledger */
	struct canary_thread thread[TALLY_OPS + FAILOVER_REGIONS_MAX];
	unsigned threads;
	uint64_t begun; /* clock_us of the first probe */
	struct alarm alarm;
	bool said_unhealthy[FAILOVER_REGIONS_MAX];
	/* Shared by all threads, under the lock. */
	pthread_mutex_t lock;
	pthread_cond_t changed;
	bool stop;
	struct tally tally;
	struct failover failover;
	/* [from][to]: the age of the newest beacon of `from` when `to` was last read; at most the canary's own age */
	uint64_t lag_us[FAILOVER_REGIONS_MAX][FAILOVER_REGIONS_MAX];
	struct buf why; /* the last failure */
};

int canary_start(struct canary *c, const struct canary_options *o); /* 0, or an exit code after saying why */
bool canary_tick(struct canary *c); /* once a second; true: the availability file has new lines */
/* Sleeps until that time of clock_us; for any thread.  False: the canary is stopping. */
bool canary_wait(struct canary *c, uint64_t until);
void canary_stop(struct canary *c); /* waits for answers, a second at most */
void canary_fini(struct canary *c); /* when no thread is in canary_wait any more */

#endif
