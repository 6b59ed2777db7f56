/*
 * deploy_note: the file HOME/deploying, from which an interrupted `ddb deploy` resumes.  It exists while a deployment
 * is under way.  Its lines:
 *
 *	to DIR                 the wanted programs
 *	from DIR               the programs that are replaced
 *	requests ALL FAILED    the baseline: requests in half a watch, before anything was replaced
 *	speed OP REQUESTS MS   the baseline of one operation, with its p99 latency
 *	watching PROCESS       the process that was replaced last, and is not yet judged
 */
#ifndef ADMIN_DEPLOY_DEPLOY_NOTE_H
#define ADMIN_DEPLOY_DEPLOY_NOTE_H

#include "health/latency.h"

struct deploy_note {
	char *to, *from, *watching; /* watching: NULL if there is none */
	struct latency before;
};

/* False if no deployment to these programs was interrupted within the last hour.  Then there is nothing to free. */
bool deploy_note_read(const char *home, const char *to, struct deploy_note *out);
void deploy_note_fini(struct deploy_note *n);
int deploy_note_write(const char *home, const struct deploy_note *n); /* 0, or -1 after saying why */
void deploy_note_remove(const char *home);

#endif
