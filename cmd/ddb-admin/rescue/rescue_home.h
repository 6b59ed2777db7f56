/*
 * rescue_home: the files of a rescue in the home: prepares the new ones, and exchanges them for the old ones.
 * Source: cmd/ddb-admin/rescue/DESIGN.  Functions that return false have logged why.
 */
#ifndef ADMIN_RESCUE_RESCUE_HOME_H
#define ADMIN_RESCUE_RESCUE_HOME_H

#include "home/cluster.h"

/* Is this a node of the home that has an identity? */
bool rescue_home_has_node(const char *home, const struct cluster_node *n);
/* Make the directory HOME_RESCUE, with the new cluster file and certificates. */
bool rescue_home_prepare(const char *home, const struct cluster *old);
bool rescue_home_discard(const char *home, const struct cluster *old); /* all that was prepared, also for the nodes */

bool rescue_home_commit(const char *home); /* from here on the rescue must be finished */
bool rescue_home_is_committed(const char *home);
/* Exchange the files.  Returns the directory of the home that has the old ones, to be freed; NULL after logging why. */
char *rescue_home_finish(const char *home);

#endif
