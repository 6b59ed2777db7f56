/*
 * leader: asks a partition's leader about the timestamps of its log.  Times are entry timestamps, in microseconds since
 * 1970.
 * Does not: read a wall clock, log.
 */
#ifndef ARCHIVE_PUSH_LEADER_H
#define ARCHIVE_PUSH_LEADER_H

#include "calls/locate.h"

#define LEADER_LOCK_MS 60000 /* a lock that is held longer waits for an unavailable ledger */

struct leader {
	struct rpc *link;
	uint64_t table;
	struct location_part *part;
};

/*
 * Have the leader append an entry at `time` or later; 0 appends none.  No chosen entry is later than *newest.  A node
 * below protocol version 3 appends nothing, and *newest is 0.
 */
enum result leader_advance(const struct leader *l, uint64_t time, uint64_t *newest);
/*
 * Get the time up to which the log is complete: no later write gets a timestamp or commit timestamp up to *time.  *time
 * = 0: ask again.  The node keeps its log from slot `keep` on.  Returns RESULT_NO_GROUP after a split, because some of
 * the locks then belong to another partition.
 */
enum result leader_complete(const struct leader *l, uint64_t keep, uint64_t *time);

/* Has the partition split?  `partition` is its key range as a node reports it. */
bool leader_is_split(const struct location_part *p, struct bytes partition);
/* Describe a result.  RESULT_CONFLICT means that a lock has outlasted LEADER_LOCK_MS. */
const char *leader_why(enum result r);

#endif
