#include "format/progress.h"

#include <sys/param.h>

/* This state is global, because a process does one job, on any number of threads. */
static _Atomic uint64_t done, total;

void progress_expect(uint64_t bytes)
{
	total = done + bytes;
}

void progress_add(uint64_t bytes)
{
	done += bytes;
}

struct progress progress_get(void)
{
	struct progress now = { done, total };

	now.total = MAX(now.total, now.done);
	return now;
}
