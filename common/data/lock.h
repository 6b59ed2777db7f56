/*
 * lock: the lock that a transaction has on one item, with the image that it wants to write.  Format: ddb-item(5).
 *
 *   lock   version u8 = 1, txid 16 bytes, ledger group u64, ledger key (varint length, bytes), timestamp u64,
 *          kind u8, exists u8, image (varint length, bytes)
 *
 * The lock is in the header of the item's row.  The item in the row stays the old, committed one; if there is none, the row has
 * ITEM_EMPTY, and the lock exists = 0.
 * Does not: know entries or stores; look into images.
 */
#ifndef COMMON_LOCK_H
#define COMMON_LOCK_H

#include "base/bytes.h"

#define LOCK_VERSION 1
#define LOCK_TXID_N 16
#define LOCK_LEDGER_KEY_MAX 8192

enum lock_kind { LOCK_PUT = 1, LOCK_DELETE = 2, LOCK_CHECK = 3 };

struct lock {
	struct bytes txid;                               /* LOCK_TXID_N */
	uint64_t ledger_group;
	struct bytes ledger_key;                         /* item key of the transaction's row in the ledger, not empty */
	uint64_t timestamp;                              /* of the transaction */
	uint8_t kind;                                    /* enum lock_kind: what to do at commit */
	bool exists;                                     /* the row has an item; false: the key has none */
	struct bytes image;                              /* LOCK_PUT: the new item; else empty */
};

void lock_put(struct buf *b, const struct lock *l);
/* Strict, nothing may be left over.  Views point into raw. */
bool lock_get(struct bytes raw, struct lock *out);

#endif
