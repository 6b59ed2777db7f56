/*
 * host: a node on a real machine: the core wired to a disk, stores, sockets and clocks.
 * Does not: decide anything.
 */
#ifndef NODE_HOST_H
#define NODE_HOST_H

#include "daemon/daemon.h"
#include "identity.h"
#include "node.h"

struct host_options {
	struct node_options node;
	uint64_t first_segment_bytes, segment_bytes;
	uint64_t key;                   /* from encryption_prepare */
	const uint64_t *leftover_bytes; /* for the metrics */
};

struct host;

/*
 * id must have an incarnation; it is given up if the log has lost records.  Returns NULL after logging why, with an
 * exit code in *code.
 */
struct host *host_new(struct daemon *d, const struct cluster_node *self, struct identity *id,
                      const struct host_options *o, int *code);
void host_stop(void *host); /* drain, then daemon_end */
/* Why the node has stopped in order to give up its incarnation; SOUND: it has not. */
enum msg_standing host_retired_as(const struct host *h);
void host_free(struct host *h);

#endif
