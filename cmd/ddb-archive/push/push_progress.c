#include "push/push_progress.h"

#include <stddef.h>

#include "base/clock.h"
#include "format/health_pipe.h"

#define BEAT_MS 1000 /* at most so often the agent is told */

bool push_progress_note(struct push_progress *p)
{
	uint64_t now = clock_ms();

	if (p == NULL)
		return true;
	if (now - p->noted_ms >= BEAT_MS) {
		p->stood_still |= now - p->noted_ms >= HEALTH_PIPE_STILL_MS;
		p->noted_ms = now;
		health_pipe_send(HEALTH_PIPE_PROGRESS, "");
	}
	return !p->stood_still;
}
