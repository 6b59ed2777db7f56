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
	pthread_mutex_t *lock; /* for what push_part_run changes in *p; the other functions need none */
};

/* Functions that return int return 0, or an exit code after logging why. */

/*
 * Check that the archive continues the cluster's log, and not another history.  Call this once, before the first push.
 */
int push_part_check(const struct push_part *o);
int push_part_load(const struct push_part *o); /* read the chain from the archive, and check it */
/*
 * Archive all chosen entries, and take a snapshot if one is due.  The partition is then complete up to
 * *restorable_time.  SNAPSHOT_SPLIT: try again when the new partitions are known.
 */
int push_part_run(const struct push_part *o, uint64_t *restorable_time);
/*
 * Of the transactions that have committed by now, the archive has this partition's part up to the returned commit
 * timestamp, which is at most `wanted`.  0: that is unknown.
 */
uint64_t push_part_prove(const struct push_part *o, uint64_t wanted);

#endif
