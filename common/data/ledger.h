/*
 * ledger: the table that records the outcome of each transaction (cmd/ddb-router/op/DESIGN, Transactions).
 * The attributes of its items:
 *   pk      S   the partition key: the client's token, or a random id
 *   id      B   the attempt's id, never reused: 16 random bytes, or a session and the attempt's number there
 *   state   S   P pending, D deferred, C committed, X cancelled.  Only P and D ever change, under a condition on id
 *   hash    B   the hash of the request
 *   time    N   with P or D: when the attempt began, in microseconds
 *   commit  N   with C: the commit timestamp, later than all its locks.  Missing or 0 without locks, or if an
 *               earlier version took part
 *   reads   B   with C and a client's token: what a repetition of the request consumes, in half read units; 4 bytes for
 *               each table, in the order of the request.  Rows of earlier versions lack it
 *   until   N   when the row expires, in seconds since 1970.  A row with C gets it only when every group has finished
 *   table   N   with D: the id of the table in which the attempt is committed in one phase
 *   low     B   with D: the first key of the group that does it, and that alone knows the outcome
 * While the row exists, a request with the same token gets the outcome of this transaction.
 * A missing row means cancelled.  So a row with C must stay while any item may still be locked, and a row with X may be
 * deleted at any time.  Deleting or replacing a row with P cancels its transaction.
 *
 * An attempt may lock items before its row is there.  So a node that cancels it also writes a fence: a row with X that
 * belongs to this attempt alone, under ledger_fence_key.  Such an attempt writes its row only if there is no fence.
 */
#ifndef COMMON_DATA_LEDGER_H
#define COMMON_DATA_LEDGER_H

#include "data/key.h"

#define LEDGER_TABLE "#ledger"
#define LEDGER_LEVEL "FormatLevel" /* in its definition: routers may use the formats of this level */

#define LEDGER_PK "pk"
#define LEDGER_ID "id"
#define LEDGER_STATE "state"
#define LEDGER_HASH "hash"
#define LEDGER_UNTIL "until"
#define LEDGER_TIME "time"
#define LEDGER_COMMIT "commit"
#define LEDGER_READS "reads"
#define LEDGER_TABLE_ID "table"
#define LEDGER_LOW "low"

#define LEDGER_PENDING "P"
#define LEDGER_DEFERRED "D"
#define LEDGER_COMMITTED "C"
#define LEDGER_CANCELLED "X"

#define LEDGER_ID_N 16

/*
 * The limit for the keys, items and values in the request of a transaction, and for the items that TransactGetItems
 * reads.
 */
#define LEDGER_TX_BYTES_MAX (4u << 20)
#define LEDGER_TX_TOO_LARGE "Transaction size cannot exceed 4194304 bytes"
/*
 * The limit for the items that a transaction writes, each counted with the larger of its old and new size.  A short
 * request can delete or update far more than its own size.  These items go through the log twice, and other requests
 * wait meanwhile.
 */
#define LEDGER_TX_WRITTEN_MAX (8u << 20)
#define LEDGER_TX_WRITES_TOO_MUCH "The items that a transaction writes cannot exceed 8388608 bytes"

/* Append the key of an attempt's fence.  It has the hash of the row's key, so no split comes between the two. */
static inline void ledger_fence_key(struct buf *out, struct bytes row_key, struct bytes id)
{
	buf_bytes(out, row_key);
	key_add(out, (struct value){ .tag = ITEM_B, .body = id });
}

#endif
