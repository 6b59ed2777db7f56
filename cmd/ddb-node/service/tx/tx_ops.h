/*
 * tx_ops: evaluates the ops of a transaction in one group, for a prepare or a commit in one phase.  Each op gets a
 * result of its own, and the first refusal is the result of all.
 *
 *   tx_ops_init(&p, n, g, cap, lock);
 *   if (tx_ops_evaluate(&p, ops, conn, rid)) {
 *           ... if p.result is OK, add to p.mutation, and propose it ...
 *           tx_ops_charge(&p);
 *           tx_ops_answer(&p, proposed, conn, rid);
 *   }
 *   tx_ops_fini(&p);
 */
#ifndef NODE_SERVICE_TX_OPS_H
#define NODE_SERVICE_TX_OPS_H

#include "service/mutation.h"

struct tx_op {
	struct msg_op op;
	struct image old; /* points into the overlay, so it is valid only until something is proposed */
	struct effect effect;
	struct buf lock, units; /* the lock to write; the capacity in indexes */
	struct buf moves; /* list of index_change: what a commit will write into global indexes, if they have caps */
	bool kept;        /* the same lock is there already */
	struct msg_tx_result result;
};

struct tx_ops {
	struct node *n;
	struct group *g;
	uint32_t cap;
	const struct tx_lock *lock; /* what all locks of a prepare have in common; NULL: the ops take none */
	struct tx_op *op;
	uint32_t nops;
	bool evaluated; /* false: the request is refused as a whole, and no op has a result */
	struct mutation mutation;
	uint64_t depends;         /* the newest slot that a decision depends on */
	size_t bytes, attributes; /* of all items, each old or new, whichever is larger; of the items in the answer */
	enum result result;
	struct bytes text;
	bool indexed; /* for the answer */
};

void tx_ops_init(struct tx_ops *p, struct node *n, struct group *g, uint32_t cap, const struct tx_lock *lock);
void tx_ops_fini(struct tx_ops *p);
/* ops: a list of op.  False: a read has missed; or the request is for other keys or throttled, and is refused. */
bool tx_ops_evaluate(struct tx_ops *p, struct bytes ops, uint64_t conn, uint64_t rid);
void tx_ops_charge(const struct tx_ops *p);                   /* to the caps of the partition and of its indexes */
void tx_ops_results(const struct tx_ops *p, struct buf *out); /* appends a list of tx_result */
/* Answer with tx_prepared, once p->depends is chosen.  proposed: that slot has this request's entry. */
void tx_ops_answer(const struct tx_ops *p, bool proposed, uint64_t conn, uint64_t rid);

#endif
