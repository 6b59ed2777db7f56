/* push_part: stages the log of one partition. */
#ifndef ARCHIVE_PUSH_PUSH_PART_H
#define ARCHIVE_PUSH_PUSH_PART_H

#include <pthread.h>

#include "push/push.h"

struct push_part {
	struct archive *a;
	struct push *p; /* its table */
	struct location_part *at;
	struct chain *c;
	/* Only staging needs these. */
	pthread_mutex_t *lock; /* for what it changes in *p */
	sem_t *large;          /* limits the partitions that hold more than one response of a node */
};

/*
 * These return 0, or an exit code after logging why, or CHAIN_OUTDATED: try again with the chains of the current
 * manifest.
 */

/* Replace the chain by the manifest's, and check that the cluster's log continues it, and is not another history. */
int push_part_load(const struct push_part *o);
/* Stage all chosen entries.  The log is then complete up to *restorable_time, which is 0 (unknown) after a split. */
int push_part_log(const struct push_part *o, uint64_t *restorable_time);
/* The same, and have the leader append an entry if o->p->wanted, or a snapshot that is due, needs one. */
int push_part_catch_up(const struct push_part *o, uint64_t *restorable_time);

#endif
