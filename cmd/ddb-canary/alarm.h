/*
 * alarm: announces a change of the canary's state, in the log and to a command.  The command gets a subject line and
 * then JSON on its standard input.  It runs in a thread of its own, so that the canary never waits for a mail server.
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
