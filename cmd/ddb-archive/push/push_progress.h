/*
 * push_progress: tells the agent that push --follow goes on, and notices when that process has stood still.  Other
 * hosts may have archived and pruned meanwhile, so what the process knows of the archive is then out of date.
 */
#ifndef ARCHIVE_PUSH_PUSH_PROGRESS_H
#define ARCHIVE_PUSH_PUSH_PROGRESS_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct push_progress {
	_Atomic uint64_t noted_ms;
	atomic_bool stood_still; /* for HEALTH_PIPE_STILL_MS between two notes; the owner clears it */
};

/* False if the process has stood still.  p may be NULL; the result is then true.  Any thread may call this. */
bool push_progress_note(struct push_progress *p);

#endif
