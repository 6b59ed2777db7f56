/*
 * sync_forecast: decides whether a sync is ready for its cut-over, and how long that would take.
 * Does not: do I/O, read a clock.
 */
#ifndef SYNC_CORE_SYNC_FORECAST_H
#define SYNC_CORE_SYNC_FORECAST_H

#include "core/sync_state.h"

/*
 * The times of one side's small pages.  Many readers at once may slow a server, so polls are counted apart from bursts.
 * Many writes slow it, too, but a cut-over meets none.  So polls and bursts leave out pages after a large one.
 */
struct sync_latency { /* zeroed at first */
	struct sync_pages {
		uint64_t n, us;
	} all, polls, bursts;
	uint64_t loaded_until_ms;
};

struct sync_timed_page {
	uint64_t us;
	size_t records;
	bool in_burst;
	uint64_t end_ms;
};

/* Add a page, and return the time to expect of one in a cut-over.  expected_us: that time so far; 0: unknown. */
uint64_t sync_forecast_page(struct sync_latency *l, uint64_t expected_us, struct sync_timed_page p);

struct sync_forecast {
	char *hindrance;   /* why the sync is not ready, and what to do; to be freed.  NULL: it is ready */
	uint64_t pause_ms; /* 0: it cannot be known */
};

/* The state has all its limits. */
struct sync_forecast sync_forecast(const struct sync_state *s, bool running, uint64_t settle_ms, uint64_t now_ms);

#endif
