#include "cmd.h"

#include <string.h>

#include "base/timestamp.h"
#include "format/job_state.h"

void cmd_record_id(const struct opt_usage *usage, const char *wanted, char *id)
{
	if (wanted == NULL)
		job_state_id(id);
	else if (job_state_is_id(wanted))
		strcpy(id, wanted);
	else
		opt_fail(usage, "--record %s: invalid id; use up to %d characters from 0-9, a-z and -", wanted,
		         JOB_STATE_ID_MAX - 1);
}

uint64_t cmd_time(const struct opt_usage *usage, const char *option, const char *text, uint64_t now)
{
	uint64_t time = 0;

	if (!timestamp_parse(text, now, &time))
		opt_fail(usage,
		         "%s %s: invalid time; write 2026-12-23T16:00:00Z, seconds since 1970, or \"10 minutes ago\"",
		         option, text);
	return time;
}
