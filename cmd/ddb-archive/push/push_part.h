/* push_part: brings the archive of one partition up to date. */
#ifndef ARCHIVE_PUSH_PUSH_PART_H
#define ARCHIVE_PUSH_PUSH_PART_H

#include <pthread.h>

#include "push/push.h"

struct push_part {
	struct archive *a;
	struct push *p; /* its table */
	struct location_part *at;
	struct chain *c;
	/* Only push_part_run needs these. */
	pthread_mutex_t *lock; /* for what it changes in *p */
	sem_t *large;          /* limits the partitions that hold more than one response of a node */
};

/* Functions that return int return 0, or an exit code after logging why. */

#define PUSH_PART_LARGE (-4) /* instead of an exit code */

/* Replace the chain by the manifest's, and check that the cluster's log continues it, and is not another history. */
int push_part_load(const struct push_part *o);
/*
 * Stage all chosen entries, and a snapshot if one is due.  The partition is then complete up to *restorable_time.
 * Other results:
 *   SNAPSHOT_SPLIT   try again when the new partitions are known
 *   CHAIN_OUTDATED   try again with the chains of the current manifest
 *   PUSH_PART_LARGE  the snapshot needs much memory; try again with may_be_large
 */
int push_part_run(const struct push_part *o, bool may_be_large, uint64_t *restorable_time);
void push_part_release(const struct push_part *o); /* let the replicas delete the entries that are committed */
/*
 * Of the transactions that have committed by now, the archive has this partition's part up to the returned commit
 * timestamp, which is at most `wanted`.  0: that is unknown.
 */
uint64_t push_part_prove(const struct push_part *o, uint64_t wanted);

#endif
