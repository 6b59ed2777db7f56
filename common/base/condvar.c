#include "base/condvar.h"

#include <errno.h>
#include <time.h>

void condvar_init(pthread_cond_t *c)
{
	pthread_condattr_t attr;

	pthread_condattr_init(&attr);
	pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
	pthread_cond_init(c, &attr);
	pthread_condattr_destroy(&attr);
}

bool condvar_wait_us(pthread_cond_t *c, pthread_mutex_t *lock, uint64_t us)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	us += (uint64_t)t.tv_nsec / 1000;
	t.tv_sec += (time_t)(us / 1000000);
	t.tv_nsec = (long)(us % 1000000) * 1000;
	return pthread_cond_timedwait(c, lock, &t) != ETIMEDOUT;
}
