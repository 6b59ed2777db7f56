/* child: what another program of ddb prints, line by line. */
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
 * Run BIN/args[0] (NULL ends) to its end; its messages go to standard error.  Returns its exit code;
 * DDB_EXIT_INCOMPLETE: it was ended, because s is over or line said so; DDB_EXIT_IO: it cannot be run, or died.
 */
int child_run(struct scrub *s, const char *const *args, const struct child *c);

#endif
