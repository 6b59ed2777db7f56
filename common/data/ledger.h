/*
 * ledger: the table in which the fate of each transaction is decided (DESIGN, Transactions).
 * Its items:
 *   pk      S   the client's token, or a random id; the key, hash only
 *   id      B   the transaction's id: 16 bytes, random, never used again
 *   state   S   P pending, C committed, X cancelled.  Only P ever changes, by a condition on id and state
 *   hash    B   of the request        time   N  when it began, in microseconds
 *   commit  N   with C: the commit timestamp, which is later than all its locks.  Missing or 0: an earlier version took
 *               part
 *   reads   B   with C and a client's token: what the same request costs when it comes again.  Half read units, 4 bytes
 *               for each table, in the order in which the request names them.  Rows of earlier versions lack it
 *   until   N   seconds since 1970: the row expires then.  A row with C gets it only when every group has finished
 * As long as the row is there, a request with the same token gets the outcome of this transaction.
 * A missing row means X, cancelled.  So a row with C must stay while any item may still be locked.  A row with X may be
 * deleted at any time.  Whoever deletes or replaces a row with P cancels its transaction.
 */
#ifndef COMMON_DATA_LEDGER_H
#define COMMON_DATA_LEDGER_H

#define LEDGER_TABLE "#ledger"
#define LEDGER_PK "pk"
#define LEDGER_ID "id"
#define LEDGER_STATE "state"
#define LEDGER_HASH "hash"
#define LEDGER_UNTIL "until"
#define LEDGER_TIME "time"
#define LEDGER_COMMIT "commit"
#define LEDGER_READS "reads"

#define LEDGER_PENDING "P"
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
 * A short request may delete or update more than that.  The limit for the items that it writes, each before or after
 * it, whichever is larger: they go through the log twice, and other requests wait meanwhile.
 */
#define LEDGER_TX_WRITTEN_MAX (8u << 20)
#define LEDGER_TX_WRITES_TOO_MUCH "The items that a transaction writes cannot exceed 8388608 bytes"

#endif
