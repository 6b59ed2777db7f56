/* up_cores: how many routers and nodes keep the available cores busy. */
#ifndef UP_UP_UP_CORES_H
#define UP_UP_UP_CORES_H

#include "base/bytes.h"
#include "os/resources.h"

#define UP_CORES_NODES_MAX 16 /* in a zone of a new home */

/* Append a line for the greeting of `ddb up`, if these resources are worth more than one router. */
void up_cores_suggest(struct resources r, size_t zones, size_t nodes, struct buf *out);

#endif
