/*
 * lock_table: the keys of a group that transactions may have locked, and when to query the ledger about them.
 * Source: cmd/ddb-node/service/tx/DESIGN, Transactions.
 *
 * Every key whose newest or chosen row is locked is in the table.  The reverse does not hold: only the row can tell.
 * So a write must read the row only if its key is here, and a leader finds old locks without scanning all rows.
 *
 * States of a key: fresh; asked, once the ledger has been queried about its transaction; released, once an entry has
 * unlocked it.  It is removed when that entry is chosen.
 * Does not: read rows, send anything.
 */
#ifndef NODE_REPLICA_ROWS_LOCK_TABLE_H
#define NODE_REPLICA_ROWS_LOCK_TABLE_H

#include <sys/queue.h>
#include <uthash.h>

#include "base/bytes.h"
#include "data/tx_lock.h"

struct lock_table_key {
	UT_hash_handle hh;
	TAILQ_ENTRY(lock_table_key) next;
	uint64_t since;    /* fresh: when it was added.  asked: when its ledger was last asked */
	uint64_t released; /* the slot that frees it; 0 = none */
	bool asked;
	uint8_t txid[TX_LOCK_TXID_N];
	size_t n;
	uint8_t key[];
};
TAILQ_HEAD(lock_table_keys, lock_table_key);

struct lock_table {
	struct lock_table_key *keys;                   /* uthash by key */
	struct lock_table_keys fresh, asked, released; /* each the oldest first */
};

void lock_table_init(struct lock_table *h);
void lock_table_fini(struct lock_table *h);
size_t lock_table_count(const struct lock_table *h);
bool lock_table_has(const struct lock_table *h, struct bytes key);

/* Key is locked for txid, by an entry or in the store.  If the table has the same lock already, nothing changes. */
void lock_table_add(struct lock_table *h, struct bytes key, struct bytes txid, uint64_t now);
/* the entry at slot frees key, if it is here */
void lock_table_release(struct lock_table *h, struct bytes key, uint64_t slot);
void lock_table_chosen(struct lock_table *h, uint64_t slot); /* remove keys that entries up to slot have freed */
/* entries that are not chosen may be lost: released keys are fresh again */
void lock_table_retract(struct lock_table *h, uint64_t now);

/*
 * A key whose ledger should be asked: one that has been fresh for fresh_us, else one that was asked about asked_us ago.
 * NULL: there is none.
 */
struct lock_table_key *lock_table_due(const struct lock_table *h, uint64_t now, uint64_t fresh_us, uint64_t asked_us);
/* its ledger was asked about txid */
void lock_table_ask(struct lock_table *h, struct lock_table_key *k, struct bytes txid, uint64_t now);
void lock_table_free(struct lock_table *h, struct lock_table_key *k); /* remove a key whose row is not locked */

#endif
