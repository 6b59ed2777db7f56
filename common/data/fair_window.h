/*
 * fair_window: limits the bytes of writes that are in flight, and shares that window among tables.
 * Source: cmd/ddb-node/replica/backpressure/DESIGN, Backpressure;
 * start-time fair queueing (Goyal, Vin and Cheng, SIGCOMM 1996).
 *
 * A table is light while it has at most FAIR_WINDOW_LIGHT_BYTES in flight.  Its writes do not count against the window,
 * and do not wait for it.  The other tables get equal parts of the window, and take turns by their bytes.  A write that
 * is larger than the window goes alone.  The writes of a table keep their order.
 * Does not: own the items, limit their number, read a clock.  The caller also limits the number of different tables.
 */
#ifndef COMMON_DATA_FAIR_WINDOW_H
#define COMMON_DATA_FAIR_WINDOW_H

#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#define FAIR_WINDOW_LIGHT_BYTES ((size_t)64 << 10)
#define FAIR_WINDOW_WRITE_BYTES ((size_t)1 << 10) /* callers add this to the size of a write, for its fixed costs */
#define FAIR_WINDOW_CREDIT_US 40000u /* a delayed table makes up for so much lateness of the caller's timer */
#define FAIR_WINDOW_BURST_US 20000u

struct fair_window_flow;

struct fair_window_item { /* a write that waits */
	size_t bytes;     /* as far as the caller knows them */
	struct fair_window_flow *flow;
	TAILQ_ENTRY(fair_window_item) link;
};

struct fair_window {
	/* The caller may change these at any time. */
	size_t bytes;      /* of the window; 0: only light tables may write */
	uint64_t stuck_us; /* a table none of whose writes has ended for so long no longer keeps the others waiting */
	bool bursts;       /* delays end only once in FAIR_WINDOW_BURST_US, so that many writes share a sync */
	/* NULL, or whether anything else is in the way of a table's first item. */
	bool (*is_blocked)(void *arg, const struct fair_window_item *item);
	void *arg;

	size_t in_flight_bytes, waiting_bytes, waiting; /* of all tables */
	size_t busy_n;                                  /* tables that have items, or are not light */

	/* private */
	struct fair_window_flow *by_table;
	TAILQ_HEAD(, fair_window_flow) busy;
	uint64_t virtual_time;
	size_t sweep_at; /* idle flows are freed when there are so many flows */
};

void fair_window_init(struct fair_window *w, size_t bytes, uint64_t stuck_us);
void fair_window_fini(struct fair_window *w); /* forgets the items */

/* May a write of this size begin now?  If not, the caller pushes it.  This does not call is_blocked for that write. */
bool fair_window_admits(struct fair_window *w, uint64_t table, size_t bytes, uint64_t now_us);
void fair_window_push(struct fair_window *w, uint64_t table, struct fair_window_item *item, uint64_t now_us);
/* The item that may begin now, or NULL.  The caller must report what it begins before it asks again. */
struct fair_window_item *fair_window_pop(struct fair_window *w, uint64_t now_us);
void fair_window_remove(struct fair_window *w, struct fair_window_item *item);

/* So many bytes are in flight from now on.  The table's next write waits for delay_us, even if the table is light. */
void fair_window_begin(struct fair_window *w, uint64_t table, size_t bytes, uint64_t delay_us, uint64_t now_us);
void fair_window_end(struct fair_window *w, uint64_t table, size_t bytes, uint64_t now_us);

/* Has the table little in flight and waiting: no more than a light one, or than an eighth of what all tables have? */
bool fair_window_is_quiet(const struct fair_window *w, uint64_t table);

#endif
