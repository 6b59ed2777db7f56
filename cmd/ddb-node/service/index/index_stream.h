/*
 * index_stream: propagates the changes of a table's groups to the groups of its global indexes, in the order of the
 * log.  It has nothing to do with the table's stream.  Source: cmd/ddb-node/service/index/DESIGN, Indexes.
 *
 * The leader of a table's group, the source, takes the oldest chosen outbox rows as a batch.  It sends each index group
 * its part until that group acknowledges, and then deletes the outbox rows.  The leader of an index group writes the
 * rows that it does not have yet.  The same entry records up to what time the group has all changes of that source.  It
 * acknowledges when the entry is chosen.
 *
 * Invariant: every change that an index lacks is in the outbox.  The batches that a source sends to an index group may
 * overlap but never leave a gap.  So late and repeated batches are harmless, and a new leader needs no saved state.
 * Does not: make outbox rows (service/mutation.h), backfill a new index (backfill.h).
 */
#ifndef NODE_SERVICE_INDEX_INDEX_STREAM_H
#define NODE_SERVICE_INDEX_INDEX_STREAM_H

#include "service/service_impl.h"

#define INDEX_STREAM_ROWS_MAX 100         /* outbox rows of a batch */
#define INDEX_STREAM_BYTES_MAX (1u << 20) /* of index rows in a batch, and in flight; one outbox row may exceed it */
#define INDEX_STREAM_MOVES_MAX 400        /* changes of index rows in a batch; the last outbox row may exceed it */
#define INDEX_STREAM_ASKING_MAX 4096      /* routers' requests that wait for indexes, of a group; more are refused */
#define INDEX_STREAM_OWED_MAX 1024 /* acknowledgements that wait for a slot; more are dropped, and the source retries */

struct index_stream *index_stream_new(void);
void index_stream_free(struct index_stream *f);

/* The entry at slot writes the outbox row of this time. */
void index_stream_row(struct node *n, struct group *g, uint64_t slot, uint64_t time);
void index_stream_run(struct node *n, struct group *g); /* in every tick, and at the end of a turn that changed g */
void index_stream_on_batch(struct node *n, struct bytes body);     /* MSG_index_batch */
void index_stream_on_batch_ack(struct node *n, struct bytes body); /* MSG_index_batch_ack */
void index_stream_on_moved(struct node *n, struct bytes body);     /* MSG_index_moved */

/*
 * Caps of index partitions (service/caps.h).  A client's write is charged for its index rows when it is proposed, and
 * the index group learns the cost with the next batch.  When that group is out of tokens, it says for how long, and the
 * table's groups refuse writes that would change its rows.  It never refuses a batch: those writes are already done,
 * and later outbox rows may be for other groups.
 *   changes  list of index_change, as the write's entry has it
 *   units    list of index_units
 */
/* The id of an index whose partition is out of tokens for these changes; 0: none is. */
uint32_t index_stream_throttled(struct node *n, struct group *g, struct bytes changes);
void index_stream_pay(struct node *n, struct group *g, uint32_t cap, struct bytes changes, struct bytes units);
void index_stream_on_cost(struct node *n, struct bytes body);  /* MSG_index_cost */
void index_stream_on_spent(struct node *n, struct bytes body); /* MSG_index_spent */

void index_stream_on_sent(struct node *n, struct bytes body);     /* MSG_index_sent */
void index_stream_on_sent_ack(struct node *n, struct bytes body); /* MSG_index_sent_ack */

/*
 * MSG_index_wait: answers when all global indexes have what the group has written so far.  A change of leader may leave
 * the request unanswered, so the router needs a deadline.
 */
void index_stream_wait(struct node *n, uint64_t conn, uint64_t rid, struct bytes body);
/* For the answer to a write that was just proposed: its router need not ask that. */
bool index_stream_wait_is_needless(struct node *n, struct group *g);

bool index_stream_rests(const struct group *g); /* of a leader: nothing is to be sent or answered */
/* Do all global indexes have the changes up to this time?  False also if this replica does not lead, or cannot tell. */
bool index_stream_knows(struct node *n, struct group *g, uint64_t time);
/* How long the oldest outbox row has been waiting, as far as this leader knows; 0: the outbox is empty. */
uint64_t index_stream_lag_us(struct node *n, struct group *g);
bool index_stream_behind(struct node *n, struct group *g); /* the lag is too long: the group refuses writes */

#endif
