/*
 * children: the processes that the `ddb up` of a home runs, as /proc has them.
 * Does not: know whether they serve.
 */
#ifndef DDB_ADMIN_CHILDREN_H
#define DDB_ADMIN_CHILDREN_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

struct child {
	pid_t pid;
	char *name; /* "node-a", as up.c names it */
	char *dir;  /* where its program is */
};

struct children {
	struct child *v; /* in the order in which `ddb deploy` replaces them */
	size_t n;
};

void children_list(pid_t supervisor, struct children *out); /* *out is overwritten */
void children_fini(struct children *c);
const struct child *children_find(const struct children *c, const char *name); /* NULL: it does not run */
void children_end(pid_t supervisor, const struct child *c);                    /* SIGTERM, if it still runs */

#endif
