/*
 * others: this node's connections to the other nodes of the cluster, for messages that need no answer.
 * Does not: retry.  A message to a node that is down, or whose queue is full, is dropped.
 */
#ifndef NODE_OTHERS_H
#define NODE_OTHERS_H

#include "home/cluster.h"
#include "net/net.h"
#include "replica/replica.h"

struct others {
	struct net *net;
	const struct node *node;
	char *self;    /* our address, absolute */
	uint32_t port; /* as below */
	struct {
		char *addr; /* absolute */
		struct net_peer *peer;
		uint32_t port; /* a hash of the port that it may share with the other nodes of its host; 0: it cannot */
		bool greeted;  /* on its present connection */
	} v[CLUSTER_NODES_MAX];
	size_t n;
};

/* Takes ownership of self.  Each connection begins with the greeting of node (replica/copies/marks.h). */
void others_init(struct others *o, struct net *net, const struct node *node, char *self);
void others_fini(struct others *o); /* harmless if o is zeroed */

/* Dials addr, unless it is known or our own.  Takes ownership of addr. */
void others_add(struct others *o, char *addr);
/* nodes is a list of msg_node, which replaces ours.  False, and nothing changes, if this node is not in it. */
bool others_replace(struct others *o, struct bytes nodes);

bool others_understands(const struct others *o, uint32_t incarnation, unsigned type); /* as in node_env */
uint32_t others_clock_source(const struct others *o, uint32_t incarnation);           /* likewise */
/* To the node with this incarnation; 0: to all.  The nodes of this host are not asked for their clock. */
void others_send(struct others *o, uint32_t incarnation, unsigned type, struct bytes body);

#endif
