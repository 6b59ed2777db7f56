/*
 * progress: how many bytes this process has handled, and how many it expects in all.  Any thread may call.
 * The total is an estimate, which changes as the work goes on.
 */
#ifndef ARCHIVE_FORMAT_PROGRESS_H
#define ARCHIVE_FORMAT_PROGRESS_H

#include <stdint.h>

struct progress {
	uint64_t done, total; /* done <= total, and done never falls */
};

void progress_expect(uint64_t bytes); /* so many are still to come; this replaces the last estimate */
void progress_add(uint64_t bytes);    /* these are done */
struct progress progress_get(void);

#endif
