/*
 * tx_outcome: decides which transactions were committed as of a given time.
 *
 * A transaction first locks its items.  After the commit, each partition installs the new images on its own
 * (cmd/ddb-node/service/tx/DESIGN, Transactions).  So at some times one item is already new, while another still has
 * its old image and a lock.  The entry that releases the lock carries the commit timestamp.  That timestamp alone
 * decides, so all partitions of all tables agree.
 * Entries written below FORMAT_LEVEL_COMMIT_TIMES have no commit timestamp.  Such a transaction counts as committed if
 * one of its items is new.
 * Does not: read the ledger, which is not archived.
 */
#ifndef ARCHIVE_PITR_TX_OUTCOME_H
#define ARCHIVE_PITR_TX_OUTCOME_H

#include "proto/entry.h"

enum tx_outcome_image {                     /* which image an item has that is locked at the time */
	                TX_OUTCOME_UNKNOWN, /* its partition's log does not tell: use tx_outcome_is_committed */
	                TX_OUTCOME_OLD,
	                TX_OUTCOME_NEW,
};

struct tx_outcome;

/* by_txid: support tx_outcome_is_committed, which costs memory for each transaction in the logs. */
struct tx_outcome *tx_outcome_new(bool by_txid);
void tx_outcome_free(struct tx_outcome *c); /* NULL is fine */

uint64_t tx_outcome_time(const struct tx_outcome *c);       /* as given to tx_outcome_begin */
void tx_outcome_begin(struct tx_outcome *c, uint64_t time); /* start over, as of this time */
/*
 * Pass all rows of a partition's log up to the time, in order.  Then pass later rows for as long as
 * tx_outcome_has_locks.
 */
void tx_outcome_row(struct tx_outcome *c, const struct entry *e, const struct entry_row *row);
bool tx_outcome_has_locks(const struct tx_outcome *c);       /* is an item still locked? */
uint64_t tx_outcome_oldest_lock(const struct tx_outcome *c); /* since when; UINT64_MAX: none is */
void tx_outcome_end(struct tx_outcome *c);                   /* of one partition's log; another may follow */

enum tx_outcome_image tx_outcome_image(struct tx_outcome *c, struct bytes key);
bool tx_outcome_is_committed(struct tx_outcome *c, struct bytes txid);

#endif
