/*
 * wait: the one way to sleep, and to wait and try again.
 *
 *	struct wait w = wait_begin(30000, WAIT_CLUSTER);
 *
 *	while (!is_done() && wait_more(&w))
 *		;
 *
 * Code on an event loop must not sleep.  It sets a timer to what wait_backoff or wait_next returns; both are pure.
 * Does not: decide which failures are worth another attempt, log.
 */
#ifndef COMMON_BASE_WAIT_H
#define COMMON_BASE_WAIT_H

#include <stdint.h>

#include "base/backoff.h"

struct signals;

/* --- backoff */

/* Full jitter: a random pause of 0 .. max, so that clients that failed together do not retry together. */
uint64_t wait_jitter(uint64_t max);

/* --- sleeping */

/* These sleep for the whole time, even if a signal handler runs meanwhile. */
void wait_sleep_ms(uint64_t ms);
void wait_sleep_us(uint64_t us);

/* Sleep until the time is over (true), or until one of the signals has come (false).  s may be NULL. */
bool wait_sleep_unless(struct signals *s, uint64_t ms);

/* --- polling */

/* The first pause is first_ms, at least 1.  Each later one is longer by half, up to max_ms. */
struct wait_pace {
	uint64_t first_ms, max_ms;
};

#define WAIT_PACE(first_ms, max_ms) ((struct wait_pace){ first_ms, max_ms })
#define WAIT_EVERY(ms) WAIT_PACE(ms, ms)
#define WAIT_LOCAL WAIT_EVERY(5)        /* for a lock, a file or a process on this machine */
#define WAIT_CLUSTER WAIT_PACE(50, 100) /* for a process of the cluster: an election, a restart, a change of state */
#define WAIT_API WAIT_PACE(20, 1000)    /* for a state that is polled through DynamoDB's API */

#define WAIT_FOREVER UINT64_MAX

struct wait {
	uint64_t end_ms;         /* the deadline, as clock_ms() */
	struct wait_pace pace;   /* first_ms is the next pause */
	struct signals *signals; /* NULL at first.  If the caller sets it, these signals end the wait */
};

struct wait wait_begin(uint64_t limit_ms, struct wait_pace pace); /* the deadline is limit_ms from now */

/*
 * Sleep for the next pause, and return true: the caller tries again.  The last pause ends at the deadline, so there is
 * one last attempt then.  Returns false at once after the deadline, and as soon as one of w->signals has come.
 */
bool wait_more(struct wait *w);

/* For a caller that sleeps in its own way: the next pause, or 0 if now_ms has reached the deadline. */
uint64_t wait_next(struct wait *w, uint64_t now_ms);

#endif
