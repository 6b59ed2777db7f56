/*
 * replicas: asks the replicas of a partition about its log.  Times are entry timestamps, in microseconds since 1970.
 * Does not: read a wall clock, use the archive.
 */
#ifndef ARCHIVE_PUSH_REPLICAS_H
#define ARCHIVE_PUSH_REPLICAS_H

#include "push/push_part.h"

#define REPLICAS_LOCK_MS 60000 /* a lock that is held longer waits for an unavailable ledger */
#define REPLICAS_READ_BYTES (512u << 10)

/*
 * Ask the leader for about so many bytes of entries from this slot on.  It then keeps its log from there.  *m points
 * into *answer.  No later write gets a timestamp or commit timestamp up to m->time; if that is 0, ask again.
 */
enum result replicas_read(const struct push_part *o, uint64_t from, uint32_t bytes, struct buf *answer,
                          struct msg_log_part *m);
/* Has the partition split, by such a response?  Then some of the locks belong to another partition. */
bool replicas_have_split(const struct push_part *o, const struct msg_log_part *m);
/*
 * Ask the other replicas, and former members, for a slot that the leader's log lacks.  Returns 0, DDB_EXIT_NEGATIVE
 * without logging if none has it, or another exit code after logging why.
 */
int replicas_read_elsewhere(const struct push_part *o, uint64_t from, struct buf *answer, struct msg_log_part *m);

/*
 * Have the leader append an entry at `time` or later; 0 appends none.  No chosen entry is later than *newest.  A node
 * below protocol version 3 appends nothing, and *newest is 0.
 */
enum result replicas_advance(const struct push_part *o, uint64_t time, uint64_t *newest);

/* Tell all replicas to keep their logs from this slot on, since any of them may lead next.  Nobody waits for them. */
void replicas_keep(const struct push_part *o, uint64_t from, bool are_earlier_slots_archived);

/* Describe a result.  RESULT_CONFLICT means that a lock has outlasted REPLICAS_LOCK_MS. */
const char *replicas_why(enum result r);
int replicas_failed(const struct push_part *o, enum result r); /* logs that, and returns an exit code */

#endif
