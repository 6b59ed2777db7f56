#include "format/progress.h"

#include <pthread.h>

#define PASSES_EPSILON 1e-6 /* shares do not add up exactly */

/* This state is global, because a process does one job, on any number of threads. */
static struct {
	pthread_mutex_t lock;
	uint64_t done;
	bool waits;
	double passes_left, pass_bytes;
	double sample_bytes, sample_share; /* since progress_expect */
} state = { PTHREAD_MUTEX_INITIALIZER, .passes_left = 1 };

void progress_expect(unsigned passes)
{
	pthread_mutex_lock(&state.lock);
	state.passes_left = passes;
	state.sample_bytes = state.sample_share = 0;
	pthread_mutex_unlock(&state.lock);
}

void progress_add(uint64_t bytes, double share)
{
	pthread_mutex_lock(&state.lock);
	state.done += bytes;
	if (share > 0) {
		state.passes_left -= share;
		state.sample_bytes += (double)bytes;
		state.sample_share += share;
	}
	if (state.sample_share > PASSES_EPSILON)
		state.pass_bytes = state.sample_bytes / state.sample_share;
	pthread_mutex_unlock(&state.lock);
}

void progress_set_waiting(bool waits)
{
	pthread_mutex_lock(&state.lock);
	state.waits = waits;
	pthread_mutex_unlock(&state.lock);
}

struct progress progress_get(void)
{
	struct progress now;

	pthread_mutex_lock(&state.lock);
	now.waits = state.waits;
	now.total = now.done = state.done;
	if (state.passes_left > PASSES_EPSILON)
		now.total += (uint64_t)(state.passes_left * state.pass_bytes);
	pthread_mutex_unlock(&state.lock);
	return now;
}
