/*
 * undelete: gives files of a running node that were deleted, renamed or replaced their names again, from the
 * descriptors of disk/held.h.  Source: cmd/ddb-node/DESIGN, Deleted files.
 */
#ifndef NODE_UNDELETE_H
#define NODE_UNDELETE_H

#include "identity.h"

#define UNDELETE_OPTION "--undelete"

/* From now on the process executes itself with that option when a file is gone.  Borrows its arguments. */
void undelete_arm(const char *home, const char *node, const struct identity *id);
int undelete_run(char **args); /* those after the option; returns an exit code, never 0 */

#endif
