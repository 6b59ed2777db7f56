/*
 * pressure: how near a node is to saturation, from the totals that its host keeps.
 * Source: cmd/ddb-node/service/DESIGN, Pressure and heat.
 * Does not: read a clock, or know about replicas (heat.h).
 */
#ifndef NODE_SERVICE_PRESSURE_H
#define NODE_SERVICE_PRESSURE_H

#include <stdint.h>

#define PRESSURE_WINDOW_US 500000u  /* the least time between two updates of the averages */
#define PRESSURE_SMOOTH_US 4000000u /* their time constant */

struct pressure_totals {
	/* Since any fixed moment; they never decrease. */
	uint64_t idle_us;           /* the event loop waited for events */
	uint64_t sync_us;           /* the log was being written and synced, */
	uint64_t syncs, sync_bytes; /* so many times, with so many bytes in all */
	uint64_t cpu_us;            /* of all threads; needed only with a quota */
	/* At present. */
	double quota;                    /* the CPU time that the process may use, in cores; 0: more than one */
	uint64_t disk_bytes, free_bytes; /* of the file system; 0: unknown */
	bool disk_low;
};

struct pressure_window { /* the time between two updates */
	uint64_t us;
	uint64_t busy_us; /* the part of it in which the loop was not idle */
	uint64_t cpu_us;  /* that the process used; 0 without a quota */
	double stretch;   /* the time that the quota makes of one microsecond of that */
};

struct pressure { /* zeroed: nothing is measured yet */
	bool begun;
	uint64_t from;                 /* when the current window began */
	struct pressure_totals totals; /* as of then */
	/* Moving averages of shares of time. */
	double loop, sync;
	double disk; /* sync, weighted by the size of the batches */
};

/* True: a window has ended, the averages include it, and *ended describes it. */
bool pressure_update(struct pressure *p, const struct pressure_totals *t, uint64_t now, struct pressure_window *ended);
/* The share of the window in which the node was busy, if no more than so much work counts; 0..1. */
double pressure_share(const struct pressure_window *w, uint64_t work_us_max);
/* Move an average towards the value that it had in this window. */
void pressure_smooth(double *average, double value, const struct pressure_window *w);
double pressure_of(const struct pressure *p); /* that of the loop or of the disk, whichever is higher; 0..1 */
uint32_t pressure_millionths(double share);   /* at most MSG_PRESSURE_FULL */

#endif
