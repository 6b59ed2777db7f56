#include "base/wait.h"

#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <sys/random.h>
#include <time.h>

#include "base/clock.h"
#include "base/signals.h"

static uint64_t deadline_in(uint64_t ms)
{
	uint64_t now = clock_ms();

	return ms < WAIT_FOREVER - now ? now + ms : WAIT_FOREVER;
}

uint64_t wait_jitter(uint64_t max)
{
	uint64_t random;

	if (getrandom(&random, sizeof random, 0) != (ssize_t)sizeof random)
		random = clock_us();
	return max < UINT64_MAX ? random % (max + 1) : random;
}

static void sleep_for(struct timespec left)
{
	while (nanosleep(&left, &left) != 0 && errno == EINTR)
		;
}

void wait_sleep_ms(uint64_t ms)
{
	sleep_for((struct timespec){ (time_t)(ms / 1000), (long)(ms % 1000) * 1000000 });
}

void wait_sleep_us(uint64_t us)
{
	sleep_for((struct timespec){ (time_t)(us / 1000000), (long)(us % 1000000) * 1000 });
}

bool wait_sleep_unless(struct signals *s, uint64_t ms)
{
	uint64_t end = deadline_in(ms);

	if (s == NULL) {
		wait_sleep_ms(ms);
		return true;
	}
	while (!signals_asked(s)) {
		uint64_t now = clock_ms();

		if (now >= end)
			return true;
		poll(&(struct pollfd){ .fd = s->fd, .events = POLLIN }, 1,
		     end - now < INT_MAX ? (int)(end - now) : INT_MAX);
	}
	return false;
}

struct wait wait_begin(uint64_t limit_ms, struct wait_pace pace)
{
	assert(pace.first_ms > 0 && pace.first_ms <= pace.max_ms);
	return (struct wait){ .end_ms = deadline_in(limit_ms), .pace = pace };
}

uint64_t wait_next(struct wait *w, uint64_t now_ms)
{
	uint64_t pause = w->pace.first_ms, growth = pause - pause / 2;

	if (now_ms >= w->end_ms)
		return 0;
	w->pace.first_ms = growth < w->pace.max_ms - pause ? pause + growth : w->pace.max_ms;
	return pause < w->end_ms - now_ms ? pause : w->end_ms - now_ms;
}

bool wait_more(struct wait *w)
{
	uint64_t pause = wait_next(w, clock_ms());

	return pause > 0 && wait_sleep_unless(w->signals, pause);
}
