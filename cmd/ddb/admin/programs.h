/*
 * programs: the file HOME/programs, which says where the programs of the home's processes are: `ddb deploy` writes it,
 * and `ddb up` follows it whenever it starts a process.  A line each: the process's name, a blank, a directory.  The
 * programs of the others are those of `ddb up`.
 */
#ifndef DDB_ADMIN_PROGRAMS_H
#define DDB_ADMIN_PROGRAMS_H

#include <stdbool.h>

#include "admin/children.h"

int programs_begin(const char *home);     /* of `ddb up`: an empty file.  0, or -1 after saying why */
bool programs_followed(const char *home); /* there is such a file, so there is a `ddb up` that follows it */
char *programs_dir(const char *home, const char *process); /* to be freed; NULL: none is said */
/* A process that is to run from another directory than dir, and is not in c; name and dir of *out are to be freed. */
bool programs_other(const char *home, const char *dir, const struct children *c, struct child *out);
int programs_set(const char *home, const char *process, const char *dir); /* 0, or -1 after saying why */

#endif
