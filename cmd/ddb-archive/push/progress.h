/*
 * progress: tells the agent that push --follow goes on, and notices when it has stood still.  The other hosts have then
 * archived meanwhile, and may have pruned, so what the process knows of the archive is out of date.
 */
#ifndef ARCHIVE_PUSH_PROGRESS_H
#define ARCHIVE_PUSH_PROGRESS_H

#include <stdbool.h>
#include <stdint.h>

struct progress {
	uint64_t noted_ms;
	bool stood_still; /* for HEALTH_PIPE_STILL_MS between two notes; the owner clears it */
};

bool progress_note(struct progress *p); /* returns whether it has not stood still.  NULL never has */

#endif
