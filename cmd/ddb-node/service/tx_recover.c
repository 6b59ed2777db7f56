/*
 * Finishes transactions whose coordinator is gone.  The leader of a locked item asks the leader of the ledger's row,
 * and that row decides.  Source: as tx.c.
 */
#include <string.h>

#include "data/attr.h"
#include "data/ledger.h"
#include "item/item.h"
#include "item/item_edit.h"
#include "service/tx_impl.h"

#define ASKS_MAX 64u /* transactions that a group asks about in one tick */

static void query_ledger(struct node *n, const struct tx_lock *l)
{
	struct buf b = { 0 };

	msg_put_tx_ask(&b, &(struct msg_tx_ask){ l->ledger_group, replica_self(n), l->ledger_key, l->txid },
	               MSG_VERSION);
	turn_send_all(n, MSG_tx_ask, buf_view(&b));
	buf_fini(&b);
}

/* The keys of a transaction mostly follow one another.  One question is enough for all of them. */
void tx_tick(struct node *n, struct group *g)
{
	uint8_t last[TX_LOCK_TXID_N] = { 0 };
	unsigned looked = 0;
	struct lock_table_key *k;

	while (group_leads(g) && looked < ASKS_MAX &&
	       (k = lock_table_due(group_locks(g), turn_now(n), service_of(n)->opt.lock_us, replica_retry_us(n))) !=
	               NULL) {
		struct bytes key = { k->key, k->n };
		struct image im = { 0 };
		bool ok;

		if (memcmp(last, k->txid, sizeof last) == 0) {
			lock_table_ask(group_locks(g), k, (struct bytes){ last, sizeof last }, turn_now(n));
			continue;
		}
		if (!group_in_range(g, key)) { /* the key has moved in a split that is not applied yet */
			lock_table_ask(group_locks(g), k, (struct bytes){ k->txid, TX_LOCK_TXID_N }, turn_now(n));
			continue;
		}
		looked++;
		ok = image_get(n, g, key, OVERLAY_NEWEST, &im);
		if (ok && im.locked) {
			lock_table_ask(group_locks(g), k, im.lock.txid, turn_now(n));
			query_ledger(n, &im.lock);
			memcpy(last, im.lock.txid.p, sizeof last);
		} else {
			ok = ok && image_get(n, g, key, group_chosen(g), &im) && !im.locked;
			if (ok)
				lock_table_free(group_locks(g), k);
			else
				lock_table_ask(group_locks(g), k, (struct bytes){ k->txid, TX_LOCK_TXID_N },
				               turn_now(n));
		}
		buf_fini(&im.row);
	}
}

/* --- the ledger's side -------------------------------------------------------------------------------------------- */

static bool attribute_is(struct bytes item, const char *name, uint8_t tag, struct bytes wanted)
{
	struct value v;

	return item_get(item, bytes_str(name), &v) && v.tag == tag && bytes_eq(v.body, wanted);
}

/*
 * Cancel a pending transaction.  Either this write comes first, or the coordinator's, which has the condition that the
 * state is P.
 */
static void cancel_pending(struct node *n, struct group *g, struct bytes key, struct bytes item)
{
	struct item_step step = { .name = BYTES_LIT(LEDGER_STATE) };
	struct buf state = { 0 }, row = { 0 };
	struct mutation c;
	uint64_t slot;

	buf_u8(&state, ITEM_S);
	buf_lenbytes(&state, BYTES_LIT(LEDGER_CANCELLED));
	if (item_edit(&row, item, &(struct item_edit){ &step, 1, buf_view(&state) }, 1) == ITEM_EDIT_OK) {
		mutation_begin(&c, n, g);
		mutation_item(&c, &(struct mutation_item){ .key = key, .old = item, .new = buf_view(&row) });
		mutation_propose(&c, 0, &slot);
		mutation_fini(&c);
	}
	buf_fini(&state);
	buf_fini(&row);
}

/*
 * What the ledger's row decides; 0: nothing yet.  Without a row the transaction is cancelled, because a commit needs
 * the row.
 */
static uint8_t outcome_of(const struct image *im, struct bytes txid)
{
	if (!im->found || !attribute_is(im->item, LEDGER_ID, ITEM_B, txid))
		return MSG_TX_CANCELLED;
	if (attribute_is(im->item, LEDGER_STATE, ITEM_S, BYTES_LIT(LEDGER_COMMITTED)))
		return MSG_TX_COMMITTED;
	return attribute_is(im->item, LEDGER_STATE, ITEM_S, BYTES_LIT(LEDGER_CANCELLED)) ? MSG_TX_CANCELLED : 0;
}

/* Below FORMAT_LEVEL_COMMIT_TIMES the other node may be of a version that knows no commit timestamps. */
static void send_outcome(struct node *n, const struct msg_tx_ask *m, uint8_t state, struct bytes row)
{
	struct msg_tx_told told = { .txid = m->txid, .ledger_key = m->ledger_key, .state = state };
	struct buf b = { 0 };

	if (state != MSG_TX_COMMITTED || !attr_u64(row, LEDGER_COMMIT, SERVICE_TIME_US_MAX, &told.time))
		told.time = 0;
	msg_put_tx_told(&b, &told,
	                service_of(n)->opt.level >= FORMAT_LEVEL_COMMIT_TIMES ? MSG_VERSION : MSG_VERSION_MIN);
	turn_send(n, m->from, MSG_tx_told, buf_view(&b), 0);
	buf_fini(&b);
}

/* Answers only what is decided and chosen.  The other node asks again. */
void tx_ask(struct node *n, struct bytes body)
{
	struct msg_tx_ask m;
	struct image im = { 0 };
	struct group *g;
	uint8_t state;
	bool pending;

	if (!msg_get_tx_ask(body, &m, MSG_VERSION) || m.txid.n != LEDGER_ID_N) {
		replica_bad_message(n);
		return;
	}
	g = split_successor(n, m.group, m.ledger_key);
	if (g == NULL)
		return;
	if (image_get(n, g, m.ledger_key, OVERLAY_NEWEST, &im)) {
		state = outcome_of(&im, m.txid);
		pending = state == 0 && attribute_is(im.item, LEDGER_STATE, ITEM_S, BYTES_LIT(LEDGER_PENDING));
		if (pending && !im.locked && replica_room(n) == RESULT_OK)
			cancel_pending(n, g, m.ledger_key, im.item);
		if (im.slot > group_chosen(g) || !group_may_serve(n, g))
			state = 0;
		if (state != 0)
			send_outcome(n, &m, state, im.item);
	}
	buf_fini(&im.row);
}

static void finish_in_group(struct node *n, struct group *g, const struct msg_tx_told *m)
{
	struct tx_finishing f;
	struct lock_table_key *k;
	bool ok = true;

	tx_finishing_init(&f, n, g, m->txid, m->state == MSG_TX_COMMITTED, m->time);
	TAILQ_FOREACH(k, &group_locks(g)->asked, next)
		if (ok && f.keys < ENTRY_OPS_MAX && memcmp(k->txid, m->txid.p, TX_LOCK_TXID_N) == 0)
			ok = tx_finish_one(&f, (struct bytes){ k->key, k->n });
	if (mutation_any(&f.mutation) && tx_finish_propose(&f) == RESULT_OK)
		metrics_add(&service_of(n)->metrics.tx_recovered, 1);
	tx_finishing_fini(&f);
}

void tx_told(struct node *n, struct bytes body)
{
	struct msg_tx_told m;

	if (!SERVICE_GET(tx_told, body, &m) || m.txid.n != TX_LOCK_TXID_N || m.time > SERVICE_TIME_US_MAX ||
	    (m.state != MSG_TX_CANCELLED && m.state != MSG_TX_COMMITTED)) {
		replica_bad_message(n);
		return;
	}
	for (struct group *g = NULL; (g = replica_next(n, g)) != NULL;)
		if (group_leads(g) && !TAILQ_EMPTY(&group_locks(g)->asked) && replica_room(n) == RESULT_OK)
			finish_in_group(n, g, &m);
}
