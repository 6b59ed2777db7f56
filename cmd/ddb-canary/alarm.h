/*
 * alarm: tells people when a canary's state changes: in the log, and by a command that gets a subject as its first line
 * and JSON behind it.  The command runs in a thread of its own, so that nobody waits for a mail server.
 */
#ifndef CANARY_ALARM_H
#define CANARY_ALARM_H

#include "tally.h"

struct alarm {
	const char *command, *zone; /* command: NULL if there is none */
	enum tally_state reported;
};

extern const char *const alarm_states[]; /* by enum tally_state: "ok", "unavailable", "wrong" */

void alarm_update(struct alarm *a, enum tally_state state, struct tally_sum minutes, struct bytes why);

#endif
