#include "push/push_progress.h"

#include <stddef.h>

#include "base/clock.h"
#include "format/health_pipe.h"

#define BEAT_MS 1000 /* at most so often the agent is told */

void push_progress_note(struct push_progress *p)
{
	if (p != NULL && clock_ms() - p->noted_ms >= BEAT_MS) {
		p->noted_ms = clock_ms();
		health_pipe_send(HEALTH_PIPE_PROGRESS, "");
	}
}
