/* up_cores: how many cores this process may use, and how many routers and nodes keep them busy. */
#ifndef DDB_UP_UP_CORES_H
#define DDB_UP_UP_CORES_H

#include "base/bytes.h"

#define UP_CORES_NODES_MAX 16 /* in a zone of a new home */

/*
 * The cores of the affinity mask, or fewer if a control group of this process, of version 1 or 2, has a quota.
 *   root  is put before the paths of /proc and /sys; "" but for tests
 */
unsigned up_cores_count(const char *root);
unsigned up_cores_quota(const char *root); /* the lowest quota in cores, rounded up; UINT_MAX if there is none */
/* Append a line for the greeting of `ddb up`, if so many cores are worth more than one router. */
void up_cores_suggest(unsigned cores, size_t zones, size_t nodes, struct buf *out);

#endif
