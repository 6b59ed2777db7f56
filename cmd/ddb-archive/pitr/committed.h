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
#ifndef ARCHIVE_PITR_COMMITTED_H
#define ARCHIVE_PITR_COMMITTED_H

#include "proto/entry.h"

enum committed_image {                    /* of an item that is locked at the time */
	               COMMITTED_UNKNOWN, /* its partition's log does not tell: ask committed_has */
	               COMMITTED_OLD,
	               COMMITTED_NEW,
};

struct committed;

/* by_txid: committed_has will be asked, which takes memory for each transaction in the logs. */
struct committed *committed_new(bool by_txid);
void committed_free(struct committed *c); /* NULL is fine */

uint64_t committed_time(const struct committed *c);       /* as of when; 0: nothing is known yet */
void committed_begin(struct committed *c, uint64_t time); /* forget what is known; the rows follow */
/*
 * All rows of a partition's log up to the time, in order, each with its entry.  Later ones follow as long as
 * committed_waits.
 */
void committed_row(struct committed *c, const struct entry *e, const struct entry_row *row);
bool committed_waits(const struct committed *c); /* is an item still locked? */
void committed_end(struct committed *c);         /* of that log; those of other partitions may follow */

enum committed_image committed_image(struct committed *c, struct bytes key);
bool committed_has(struct committed *c, struct bytes txid);

#endif
