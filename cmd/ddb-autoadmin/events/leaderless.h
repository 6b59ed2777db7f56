/* leaderless: the partitions for which the nodes' last reports show no leader that serves. */
#ifndef AUTOADMIN_LEADERLESS_H
#define AUTOADMIN_LEADERLESS_H

#include "env/autoadmin.h"

/* Of the tables that have served.  A transfer or a split that autoadmin has just asked for does not count. */
size_t leaderless_count(const struct autoadmin *a);

#endif
