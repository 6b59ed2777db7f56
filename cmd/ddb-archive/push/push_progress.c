#include "push/push_progress.h"

#include <stddef.h>

#include "base/clock.h"
#include "format/health_pipe.h"

#define BEAT_MS 1000 /* at most so often the agent is told */

bool push_progress_note(struct push_progress *p)
{
	uint64_t noted, now;

	if (p == NULL)
		return true;
	noted = p->noted_ms;
	now = clock_ms();
	if (now - noted >= BEAT_MS) {
		if (now - noted >= HEALTH_PIPE_STILL_MS)
			p->stood_still = true;
		p->noted_ms = now;
		health_pipe_send(HEALTH_PIPE_PROGRESS, "");
	}
	return !p->stood_still;
}
