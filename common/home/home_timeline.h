/*
 * home_timeline: the folder of the archive that the cluster writes to, as far as this home knows.  The catalogue
 * decides that (cmd/ddb-archive/timeline/DESIGN).  The first timeline has the cluster's id, and needs no file.
 */
#ifndef COMMON_HOME_HOME_TIMELINE_H
#define COMMON_HOME_HOME_TIMELINE_H

#include "home/cluster.h"

#define HOME_TIMELINE "timeline" /* in the home: the id, one line */
#define HOME_TIMELINE_BYTES 33   /* hexadecimal digits, and a zero */

void home_timeline_first(const struct cluster *c, char id[HOME_TIMELINE_BYTES]);
void home_timeline_get(const char *home, const struct cluster *c, char id[HOME_TIMELINE_BYTES]);
bool home_timeline_is_first(const struct cluster *c, const char *id);
int home_timeline_set(const char *home, const char *id); /* durably.  0, or -1 after logging why */

#endif
