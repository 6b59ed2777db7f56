/*
 * node_metrics: the table of a node's metrics.
 * Does not: count.  The modules do that, and the host sets those of the store.
 */
#ifndef NODE_NODE_METRICS_H
#define NODE_NODE_METRICS_H

#include "base/metrics.h"
#include "disk/room.h"
#include "proto/process_state.h"

struct node_metrics {
	struct node *node;
	struct wal_disk *disk;
	const struct lsm *store;
	const struct room *room;
	const uint64_t *leftover_bytes;
	struct metrics_gauge store_queued; /* bytes given to the stores and not yet applied */
	struct metrics_gauge merging;      /* 1: a compaction is running */
	struct metrics_gauge blob_bytes, blob_garbage;
	struct metrics_gauge busy; /* 1: yes */
};

void node_metrics_print(void *arg, struct buf *out, struct process_state *state); /* arg: struct node_metrics */

#endif
