/*
 * committed: which transactions had been committed at a time.
 *
 * A transaction first locks its items.  Once it is committed, each partition puts the new images in the place of the
 * old ones by itself (DESIGN, Transactions).  So at some moments one item is new, and another one still has its old
 * image and a lock with the new one.  The entry that ends such a lock has the transaction's commit timestamp.  That
 * alone decides, so all partitions of all tables agree.  Entries from before FORMAT_LEVEL_COMMIT_TIMES have none.  Then
 * a transaction counts as committed if one of its items is new.
 * Does not: read the ledger, which is not archived.
 */
#ifndef ARCHIVE_PITR_TX_OUTCOME_H
#define ARCHIVE_PITR_TX_OUTCOME_H

#include "proto/entry.h"

enum tx_outcome_image {                     /* of an item that is locked at the time */
	                TX_OUTCOME_UNKNOWN, /* its partition's log does not tell: ask tx_outcome_is_committed */
	                TX_OUTCOME_OLD,
	                TX_OUTCOME_NEW,
};

struct tx_outcome;

/* by_txid: tx_outcome_is_committed will be asked, which takes memory for each transaction in the logs. */
struct tx_outcome *tx_outcome_new(bool by_txid);
void tx_outcome_free(struct tx_outcome *c); /* NULL is fine */

uint64_t tx_outcome_time(const struct tx_outcome *c);       /* as of when; 0: nothing is known yet */
void tx_outcome_begin(struct tx_outcome *c, uint64_t time); /* forget what is known; the rows follow */
/*
 * All rows of a partition's log up to the time, in order, each with its entry.  Later ones follow as long as
 * tx_outcome_has_locks.
 */
void tx_outcome_row(struct tx_outcome *c, const struct entry *e, const struct entry_row *row);
bool tx_outcome_has_locks(const struct tx_outcome *c); /* is an item still locked? */
void tx_outcome_end(struct tx_outcome *c);             /* of that log; those of other partitions may follow */

enum tx_outcome_image tx_outcome_image(struct tx_outcome *c, struct bytes key);
bool tx_outcome_is_committed(struct tx_outcome *c, struct bytes txid);

#endif
