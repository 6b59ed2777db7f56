/*
 * leader: asks the leader of a partition about the times of its log.
 * All times are those of entries, in microseconds since 1970.  Does not: read a wall clock, say why a request failed.
 */
#ifndef ARCHIVE_PUSH_LEADER_H
#define ARCHIVE_PUSH_LEADER_H

#include "cluster/locate.h"

#define LEADER_LOCK_MS 60000 /* a lock that stays for so long waits for a ledger that does not answer */

struct leader {
	struct rpc *link;
	uint64_t table;
	struct location_part *part;
};

/*
 * Have an entry appended at `time` or later; 0: none.  *newest: no chosen entry is later.
 * A node of a version before 3 appends nothing; *newest is 0 then.
 */
enum result leader_advance(const struct leader *l, uint64_t time, uint64_t *newest);
/*
 * *time: no write and no commit timestamp up to then is still to come; 0: ask again.  The log is kept from slot `keep`
 * on.  RESULT_NO_GROUP: the partition was split, so some of its locks are another one's.
 */
enum result leader_complete(const struct leader *l, uint64_t keep, uint64_t *time);

/* Does the partition, as a node tells it, have fewer keys than p? */
bool leader_is_split(const struct location_part *p, struct bytes partition);
/* A result in words.  RESULT_CONFLICT stands for a lock that has outlasted LEADER_LOCK_MS. */
const char *leader_why(enum result r);

#endif
