/* child: runs another program of ddb, and reads its output line by line. */
#ifndef SCRUB_CHILD_H
#define SCRUB_CHILD_H

#include "scrub.h"

struct child {
	/* Called with each line, without its newline; false ends the child. */
	bool (*line)(void *arg, char *line);
	void (*idle)(void *arg); /* every few seconds while nothing comes; may be NULL */
	void *arg;
};

/*
 * Runs BIN/args[0] and waits for it; args ends with NULL.  Its messages go to standard error.  Returns its exit code.
 * DDB_EXIT_INCOMPLETE: it was terminated, because the run must stop or `line` returned false.  DDB_EXIT_IO: it could
 * not be started, or died of a signal.
 */
int child_run(struct scrub *s, const char *const *args, const struct child *c);

#endif
