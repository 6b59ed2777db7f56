/*
 * tx_lock: the lock that a transaction has on one item, with the image that it wants to write.  Format: ddb-item(5).
 *
 *   lock   version u8 = 1, txid 16 bytes, ledger group u64, ledger key (varint length, bytes), timestamp u64,
 *          kind u8, exists u8, image (varint length, bytes)
 *
 * The lock is in the header of the item's row.  The item in the row stays the old, committed one; if there is none, the
 * row has ITEM_EMPTY, and the lock exists = 0.
 * Does not: know entries or stores; look into images.
 */
#ifndef COMMON_DATA_TX_LOCK_H
#define COMMON_DATA_TX_LOCK_H

#include "base/bytes.h"

#define TX_LOCK_VERSION 1
#define TX_LOCK_TXID_N 16
#define TX_LOCK_LEDGER_KEY_MAX 8192

enum tx_lock_kind { TX_LOCK_PUT = 1, TX_LOCK_DELETE = 2, TX_LOCK_CHECK = 3 };

struct tx_lock {
	struct bytes txid; /* TX_LOCK_TXID_N */
	uint64_t ledger_group;
	struct bytes ledger_key; /* item key of the transaction's row in the ledger, not empty */
	uint64_t timestamp;      /* of the transaction */
	uint8_t kind;            /* enum tx_lock_kind: what to do at commit */
	bool exists;             /* the row has a committed item */
	struct bytes image;      /* TX_LOCK_PUT: the new item; else empty */
};

void tx_lock_put(struct buf *b, const struct tx_lock *l);
/* Strict, nothing may be left over.  Views point into raw. */
bool tx_lock_get(struct bytes raw, struct tx_lock *out);

#endif
