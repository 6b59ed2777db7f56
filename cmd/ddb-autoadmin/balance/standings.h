/*
 * standings: reports the nodes that run from an older copy or have another history, and tells each when its groups can
 * do without it.  Source: cmd/ddb-node/replica/copies/DESIGN, Copies of a node.
 */
#ifndef AUTOADMIN_STANDINGS_H
#define AUTOADMIN_STANDINGS_H

#include "env/autoadmin.h"

void standings_tick(struct autoadmin *a);
/* The verb "complete": can all groups do without the stores that nodes have put aside? */
void standings_complete_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);

#endif
