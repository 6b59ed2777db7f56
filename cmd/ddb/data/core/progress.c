#include "data/core/progress.h"

#include <inttypes.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"

#define EVERY_MS 200

struct progress progress_start(bool wanted, const char *what)
{
	return (struct progress){ .on = wanted && isatty(STDERR_FILENO), .what = what, .start_ms = clock_ms() };
}

void progress_show(struct progress *p, uint64_t items)
{
	uint64_t now = clock_ms(), ms = now - p->start_ms;

	if (!p->on || now - p->shown_ms < EVERY_MS)
		return;
	p->shown_ms = now;
	log_progress("%s%s%" PRIu64 " items, %" PRIu64 "/s", p->what != NULL ? p->what : "",
	             p->what != NULL ? ": " : "", items, ms > 0 ? items * 1000 / ms : 0);
}

void progress_end(const struct progress *p)
{
	if (p->on)
		log_progress("%s", "");
}
