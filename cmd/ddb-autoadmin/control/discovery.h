/*
 * discovery: learns from memds which nodes there are on other hosts.  A standby autoadmin needs that: the catalogue may
 * have moved to nodes that are newer than its cluster file.
 */
#ifndef AUTOADMIN_DISCOVERY_H
#define AUTOADMIN_DISCOVERY_H

#include "nodes/node.h"

struct discovery {
	bool asking;
	uint64_t ask_at;
	uint64_t version; /* of the last list */
};

void discovery_tick(struct autoadmin *a);
bool discovery_has_kept(const struct autoadmin_node *n); /* will this host know of n after a restart? */

#endif
