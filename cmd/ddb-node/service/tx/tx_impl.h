/* tx_impl: what the files of tx share.  Private to them. */
#ifndef NODE_SERVICE_TX_IMPL_H
#define NODE_SERVICE_TX_IMPL_H

#include "service/mutation.h"

struct tx_finishing { /* the commit or cancellation of a transaction in one group */
	struct node *n;
	struct group *g;
	struct bytes txid;
	bool commit;
	uint64_t time; /* the commit timestamp; 0: there is none */
	uint32_t keys; /* number of keys so far */
	struct mutation mutation;
	uint64_t depends; /* the newest slot that the answer depends on */
};

/* --- tx.c */
void tx_finishing_init(struct tx_finishing *f, struct node *n, struct group *g, struct bytes txid, bool commit,
                       uint64_t time);
void tx_finishing_fini(struct tx_finishing *f);
/*
 * Finish one key.  A key without a lock of this transaction is left alone: it is finished, or was never prepared.
 * False: its row is malformed.  After a miss the caller goes on with the other keys, and proposes nothing.
 */
bool tx_finish_one(struct tx_finishing *f, struct bytes key);
enum result tx_finish_propose(struct tx_finishing *f);

#endif
