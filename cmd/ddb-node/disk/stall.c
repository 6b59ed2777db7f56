#include "disk/stall.h"

#include <sys/param.h>
#include <time.h>

static uint64_t cpu_us_of(pthread_t thread)
{
	struct timespec ts;
	clockid_t clock;

	if (pthread_getcpuclockid(thread, &clock) != 0 || clock_gettime(clock, &ts) != 0)
		return 0;
	return (uint64_t)ts.tv_sec * 1000000 + (uint64_t)ts.tv_nsec / 1000;
}

uint64_t stall_look(struct stall *s, pthread_t thread, uint64_t now_us)
{
	unsigned steps = atomic_load_explicit(&s->steps, memory_order_relaxed);
	uint64_t cpu_us = steps % 2 == 1 ? cpu_us_of(thread) : 0;

	if (steps % 2 == 1 && steps == s->steps_seen && cpu_us - s->cpu_us < STALL_CPU_US) {
		s->stalled_us += MIN(now_us - s->looked_us, STALL_STEP_US);
	} else {
		s->steps_seen = steps;
		s->cpu_us = cpu_us;
		s->stalled_us = 0;
	}
	s->looked_us = now_us;
	return s->stalled_us;
}
