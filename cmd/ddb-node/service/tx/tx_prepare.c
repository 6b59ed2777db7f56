/* Locks the items of a transaction in one group: all of them, or none.  Source: as tx.c. */
#include "item/item.h"
#include "service/tx/tx_ops.h"

#define LOCKS_MAX 65536u /* in the lock table of a group */

static void add_locks(struct tx_ops *p)
{
	p->mutation.apart = true;
	for (const struct tx_op *t = p->op; t < p->op + p->nops; t++)
		if (t->lock.n > 0)
			mutation_item(&p->mutation,
			              &(struct mutation_item){ .key = t->op.key,
			                                       .new = t->old.found ? t->old.item : ITEM_EMPTY,
			                                       .lock = buf_view(&t->lock),
			                                       .version = &t->old.item_version });
}

static void lock_and_answer(struct tx_ops *p, uint64_t conn, uint64_t rid)
{
	enum result r;

	if (p->result == RESULT_OK)
		add_locks(p);
	tx_ops_charge(p);
	if (!mutation_any(&p->mutation)) {
		tx_ops_answer(p, false, conn, rid);
		return;
	}
	r = mutation_propose(&p->mutation, p->lock->timestamp, &p->depends);
	if (r != RESULT_OK) {
		reply_refuse(p->n, p->g, conn, rid, MSG_tx_prepared, r, NULL);
		return;
	}
	for (uint32_t i = 0; i < p->nops; i++)
		p->op[i].result.time = p->mutation.timestamp;
	metrics_add(&service_of(p->n)->metrics.tx_prepared, 1);
	tx_ops_answer(p, true, conn, rid);
}

void tx_prepare(struct node *n, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct msg_tx_prepare m;
	struct tx_lock lock;
	struct tx_ops p;
	struct group *g;

	if (!msg_get_tx_prepare(body, &m, MSG_VERSION) || m.txid.n != TX_LOCK_TXID_N || m.ledger_key.n == 0 ||
	    m.ledger_key.n > TX_LOCK_LEDGER_KEY_MAX || m.timestamp > SERVICE_TIME_US_MAX) {
		reply_refuse(n, NULL, conn, rid, MSG_tx_prepared, RESULT_INTERNAL, SERVICE_BAD_REQUEST);
		return;
	}
	g = service_route(n, conn, rid, MSG_tx_prepared, m.group, m.table, m.schema);
	if (g == NULL || !service_may_write(n, g, conn, rid, MSG_tx_prepared, m.ops))
		return;
	if (lock_table_count(group_locks(g)) > LOCKS_MAX) {
		reply_refuse(n, g, conn, rid, MSG_tx_prepared, RESULT_OVERLOADED, NULL);
		return;
	}
	lock = (struct tx_lock){
		.txid = m.txid,
		.ledger_group = m.ledger_group,
		.ledger_key = m.ledger_key,
		.timestamp = m.timestamp,
	};
	tx_ops_init(&p, n, g, m.cap, &lock);
	if (tx_ops_evaluate(&p, m.ops, conn, rid))
		lock_and_answer(&p, conn, rid);
	tx_ops_fini(&p);
}
