/*
 * progress: how many bytes this process has handled, and how many it expects in all.  Any thread may call.
 * A job makes passes over a table: a snapshot is one, and so is reading it.  The total is extrapolated from the share
 * of a pass that the bytes so far have covered, so it costs no request.
 */
#ifndef ARCHIVE_FORMAT_PROGRESS_H
#define ARCHIVE_FORMAT_PROGRESS_H

#include <stdint.h>

struct progress {
	uint64_t done, total; /* done <= total, and done never falls */
	bool waits;
};

void progress_expect(unsigned passes); /* so many begin now; without this call it is one */
/* share: of one pass, 0 to 1.  With 0, as for the log, the bytes say nothing about those to come. */
void progress_add(uint64_t bytes, double share);
void progress_set_waiting(bool waits); /* for the work of another process */
struct progress progress_get(void);

#endif
