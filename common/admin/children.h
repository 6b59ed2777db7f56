/*
 * children: lists the daemons that a `ddb up` supervises, from /proc.
 * Does not: know whether they serve.
 */
#ifndef COMMON_ADMIN_CHILDREN_H
#define COMMON_ADMIN_CHILDREN_H

#include <stddef.h>
#include <sys/types.h>

struct children_entry {
	pid_t pid;
	char *name; /* "node-a", as up.c names it */
	char *dir;  /* the directory of its program */
};

struct children {
	struct children_entry *v; /* in the order in which `ddb deploy` replaces them */
	size_t n;
};

bool children_are_visible(pid_t supervisor);                /* does /proc show them to this user? */
void children_list(pid_t supervisor, struct children *out); /* overwrites *out */
char *children_dir(pid_t pid); /* of its program, which may have been replaced or deleted; to be freed */
char *children_name(const char *kind, const char *addr); /* "router-2" at tls:HOST:PORT/2; not of nodes; to be freed */
void children_fini(struct children *c);
const struct children_entry *children_find(const struct children *c, const char *name); /* NULL: it does not run */
void children_end(pid_t supervisor, const struct children_entry *c); /* send SIGTERM, if it still runs */

#endif
