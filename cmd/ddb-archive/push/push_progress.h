/* push_progress: tells the agent that push --follow goes on. */
#ifndef ARCHIVE_PUSH_PUSH_PROGRESS_H
#define ARCHIVE_PUSH_PUSH_PROGRESS_H

#include <stdatomic.h>
#include <stdint.h>

struct push_progress {
	_Atomic uint64_t noted_ms;
};

void push_progress_note(struct push_progress *p); /* p may be NULL.  Any thread may call this */

#endif
