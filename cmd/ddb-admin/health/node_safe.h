/*
 * node_safe: decides whether a node may stop.  It may not while a partition would be left without a quorum, or
 * without a complete replica.  A member counts for the quorum only if it accepts entries now: it answers, its disk
 * works, it keeps up, and it reaches its leader.  The quorum must not need the node to carry a detour.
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
	size_t links_n, mute_n;
};

struct node_safe_set { /* the names of nodes that stop together */
	const char **v;
	size_t n;
};

/* The number of partitions that would lose either without the nodes.  If there are any, why says what is missing. */
unsigned node_safe(const struct cluster_state *s, const struct node_safe_seen *seen, struct node_safe_set nodes,
                   struct buf *why);

#endif
