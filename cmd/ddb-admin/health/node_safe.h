/*
 * node_safe: describes each partition to safety/safety.h, and explains why some nodes may not stop.  A member counts
 * for the quorum only if it accepts writes now: it responds, its disk works and has room, it keeps up, and it reaches
 * its leader.  The quorum must not need the nodes to carry a detour.
 * Does not: do I/O.
 */
#ifndef ADMIN_HEALTH_NODE_SAFE_H
#define ADMIN_HEALTH_NODE_SAFE_H

#include "admin/cluster_state.h"

struct node_safe_link {        /* one that is broken, or stalls; by the names of nodes */
	const char *from, *to; /* both answer */
	const char *via;       /* NULL: nothing carries it */
};

struct node_safe_seen { /* what the nodes themselves have said; zeroed, all is well */
	struct node_safe_link *links;
	const char **mute; /* the nodes that have not answered */
	const char **full; /* those whose disks are full */
	size_t links_n, mute_n, full_n;
};

struct node_safe_set { /* the names of nodes that stop together */
	const char **v;
	size_t n;
};

/* The number of partitions that need the nodes.  If there are any, why says what is missing. */
unsigned node_safe(const struct cluster_state *s, const struct node_safe_seen *seen, struct node_safe_set nodes,
                   struct buf *why);

#endif
