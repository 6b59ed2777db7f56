/*
 * stall: lets the event loop notice that a helper thread is stuck in a system call.  The thread is stalled if it stays
 * in one piece of work and uses next to no CPU time.  So a long piece does not count, nor does a busy machine.
 * Source: cmd/ddb-node/DESIGN, A disk that hangs.
 */
#ifndef NODE_DISK_STALL_H
#define NODE_DISK_STALL_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>

#define STALL_CPU_US 1000u /* a thread that has used so much makes progress */
#define STALL_STEP_US \
	1000000u /* of a longer time between two looks only this counts: the process may have been stopped */

struct stall {             /* zeroed at first */
	atomic_uint steps; /* odd during a piece of work */
	/* the loop's own */
	unsigned steps_seen;
	uint64_t cpu_us, looked_us, stalled_us;
};

/* The thread calls this before each piece of work, and after it. */
static inline void stall_step(struct stall *s)
{
	atomic_fetch_add_explicit(&s->steps, 1, memory_order_relaxed);
}

/* For how long the thread has been stalled; 0: it is not.  The loop calls this several times a second. */
uint64_t stall_look(struct stall *s, pthread_t thread, uint64_t now_us);

#endif
