/*
 * deploy_note: the file HOME/deploying, from which a `ddb deploy` that was interrupted goes on as if it had not been.
 * It is there while one is under way.  A line each:
 *
 *	to DIR                       the programs that are wanted
 *	from DIR                     those that are replaced
 *	requests ALL FAILED          answered while the first half of a watch passed, before anything was replaced
 *	speed OP REQUESTS MS         and how long 99 % of an operation's took
 *	watching PROCESS             it was replaced last, and might have to go back
 */
#ifndef DDB_DEPLOY_DEPLOY_NOTE_H
#define DDB_DEPLOY_DEPLOY_NOTE_H

#include "admin/latency.h"

struct deploy_note {
	char *to, *from, *watching; /* watching: NULL if there is none */
	struct latency before;
};

/*
 * False: none was interrupted within the last hour, or one that wanted other programs.  Then there is nothing to free.
 */
bool deploy_note_read(const char *home, const char *to, struct deploy_note *out);
void deploy_note_fini(struct deploy_note *n);
int deploy_note_write(const char *home, const struct deploy_note *n); /* 0, or -1 after saying why */
void deploy_note_remove(const char *home);

#endif
