#include "data/core/data_progress.h"

#include <inttypes.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"

#define EVERY_MS 200

struct data_progress data_progress_start(bool wanted, const char *what)
{
	return (struct data_progress){ .on = wanted && isatty(STDERR_FILENO), .what = what, .start_ms = clock_ms() };
}

void data_progress_show(struct data_progress *p, uint64_t items)
{
	uint64_t now = clock_ms(), ms = now - p->start_ms;

	if (!p->on || now - p->shown_ms < EVERY_MS)
		return;
	p->shown_ms = now;
	log_progress("%s%s%" PRIu64 " items, %" PRIu64 "/s", p->what != NULL ? p->what : "",
	             p->what != NULL ? ": " : "", items, ms > 0 ? items * 1000 / ms : 0);
}

void data_progress_end(const struct data_progress *p)
{
	if (p->on)
		log_progress("%s", "");
}
