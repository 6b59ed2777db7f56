/*
 * programs: the file HOME/programs, which tells `ddb up` from which directory to start each process.  `ddb deploy`
 * writes it.  Each line has the name of a process, a blank, and a directory.  A process without a line is started from
 * the directory of `ddb up` itself, unless it comes after a deployment.  The latest line is the last.
 */
#ifndef COMMON_ADMIN_PROGRAMS_H
#define COMMON_ADMIN_PROGRAMS_H

#include "admin/children.h"

int programs_begin(const char *home);     /* `ddb up` empties the file.  0, or -1 after logging why */
bool programs_followed(const char *home); /* the file exists, so the `ddb up` is new enough to read it */
char *programs_dir(const char *home, const char *process); /* to be freed; NULL: the process has no line */
char *programs_latest(const char *home); /* the directory of the last step of a deployment, in the same way */
/*
 * Find a process that is not running (not in c) and whose line names another directory than dir.  Free out->name and
 * out->dir.
 */
bool programs_other(const char *home, const char *dir, const struct children *c, struct children_entry *out);
/* dir NULL: remove the line.  0, or -1 after saying why. */
int programs_set(const char *home, const char *process, const char *dir);

#endif
