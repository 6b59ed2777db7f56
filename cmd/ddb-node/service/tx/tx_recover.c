/*
 * Finishes transactions whose coordinator is gone.  The leader of a locked item asks the leader of the ledger's row,
 * and that row decides.  Source: as tx.c.
 */
#include <string.h>

#include "data/attr.h"
#include "data/ledger.h"
#include "item/item.h"
#include "item/item_edit.h"
#include "service/tx/tx_impl.h"

#define ASKS_MAX 64u /* transactions that a group asks about in one tick */

static void query_ledger(struct node *n, const struct tx_lock *l)
{
	struct buf b = { 0 };

	msg_put_tx_ask(&b, &(struct msg_tx_ask){ l->ledger_group, replica_self(n), l->ledger_key, l->txid },
	               MSG_VERSION);
	turn_send_all(n, MSG_tx_ask, buf_view(&b));
	buf_fini(&b);
}

/* The key k has missed.  Those that follow it are due soon, and are fetched with it. */
static void prefetch_after(struct node *n, struct group *g, const struct lock_table_key *k)
{
	for (unsigned i = 0; i < ASKS_MAX && (k = TAILQ_NEXT(k, next)) != NULL; i++)
		image_prefetch(n, g, (struct bytes){ k->key, k->n }, OVERLAY_NEWEST);
}

/* The keys of a transaction mostly follow one another.  One question is enough for all of them. */
static void check_locks(struct node *n, struct group *g)
{
	uint8_t last[TX_LOCK_TXID_N] = { 0 };
	unsigned looked = 0;
	struct lock_table_key *k;

	while (!attempt_missed(n) && looked < ASKS_MAX &&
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
			else if (attempt_missed(n))
				prefetch_after(n, g, k);
			else
				lock_table_ask(group_locks(g), k, (struct bytes){ k->txid, TX_LOCK_TXID_N },
				               turn_now(n));
		}
		buf_fini(&im.row);
	}
}

void tx_tick(struct node *n, struct group *g)
{
	struct attempt *a = &service_group(g)->checking_locks;

	if (!group_leads(g) || !attempt_begin(n, a, ATTEMPT_CLIENT)) /* writers wait for these locks */
		return;
	check_locks(n, g);
	attempt_end_slice(n, a, g);
}

/* --- the ledger's side -------------------------------------------------------------------------------------------- */

static bool has_state(const struct image *row, struct bytes txid, const char *state)
{
	return row->found && attr_equals(row->item, LEDGER_ID, ITEM_B, txid) &&
	       attr_equals(row->item, LEDGER_STATE, ITEM_S, bytes_str(state));
}

/* Either this write comes first, or the coordinator's, which has the condition that the state is P. */
static void add_cancelled(struct mutation *c, struct bytes key, struct bytes item)
{
	struct item_step step = { .name = BYTES_LIT(LEDGER_STATE) };
	struct buf state = { 0 }, row = { 0 };

	buf_u8(&state, ITEM_S);
	buf_lenbytes(&state, BYTES_LIT(LEDGER_CANCELLED));
	if (item_edit(&row, item, &(struct item_edit){ &step, 1, buf_view(&state) }, 1) == ITEM_EDIT_OK)
		mutation_item(c, &(struct mutation_item){ .key = key, .old = item, .new = buf_view(&row) });
	buf_fini(&state);
	buf_fini(&row);
}

/* A fence never expires, so atomicity depends on no clock.  Only an attempt that stalls leaves one. */
static void add_fence(struct mutation *c, struct bytes key)
{
	struct item_build b;

	item_build_init(&b);
	item_build_item(&b);
	attr_put_str(&b, LEDGER_STATE, LEDGER_CANCELLED);
	item_build_close(&b);
	mutation_item(c, &(struct mutation_item){ .key = key, .new = item_build_view(&b) });
	item_build_fini(&b);
}

/*
 * An attempt that is not committed counts as cancelled once it can never be: its row is not pending, and its fence
 * keeps a late coordinator from writing one.  Proposes what that lacks.  True: it is so, and chosen.
 */
static bool cancel(struct node *n, struct group *g, const struct msg_tx_ask *m, const struct image *row)
{
	bool pending = has_state(row, m->txid, LEDGER_PENDING), cancelled = false;
	struct image fence = { 0 };
	struct buf key = { 0 };
	struct mutation c;
	uint64_t slot;

	ledger_fence_key(&key, m->ledger_key, m->txid);
	mutation_begin(&c, n, g);
	if (image_get(n, g, buf_view(&key), OVERLAY_NEWEST, &fence)) {
		cancelled = !pending && fence.found && fence.slot <= group_chosen(g);
		if (pending)
			add_cancelled(&c, m->ledger_key, row->item);
		if (!fence.found)
			add_fence(&c, buf_view(&key));
	}
	if (mutation_any(&c) && !row->locked && replica_room(n) == RESULT_OK)
		mutation_propose(&c, 0, &slot);
	mutation_fini(&c);
	buf_fini(&fence.row);
	buf_fini(&key);
	return cancelled;
}

/* Below FORMAT_LEVEL_COMMIT_TIMES no entry may have a commit timestamp. */
static void send_outcome(struct node *n, const struct msg_tx_ask *m, uint8_t state, struct bytes row)
{
	struct msg_tx_told told = { .txid = m->txid, .ledger_key = m->ledger_key, .state = state };

	if (state != MSG_TX_COMMITTED || replica_level(n) < FORMAT_LEVEL_COMMIT_TIMES ||
	    !attr_u64(row, LEDGER_COMMIT, SERVICE_TIME_US_MAX, &told.time))
		told.time = 0;
	TURN_SEND(n, m->from, 0, tx_told, &told);
}

/* Answers only what is decided and chosen.  The other node asks again. */
void tx_ask(struct node *n, struct bytes body)
{
	struct msg_tx_ask m;
	struct image row = { 0 };
	struct group *g;

	if (!msg_get_tx_ask(body, &m, MSG_VERSION) || m.txid.n != LEDGER_ID_N ||
	    m.ledger_key.n > TX_LOCK_LEDGER_KEY_MAX) {
		replica_bad_message(n);
		return;
	}
	g = split_successor(n, m.group, m.ledger_key);
	if (g != NULL && image_get(n, g, m.ledger_key, OVERLAY_NEWEST, &row)) {
		bool committed = has_state(&row, m.txid, LEDGER_COMMITTED);

		if ((committed || cancel(n, g, &m, &row)) && row.slot <= group_chosen(g) && group_may_serve(n, g))
			send_outcome(n, &m, committed ? MSG_TX_COMMITTED : MSG_TX_CANCELLED, row.item);
	}
	buf_fini(&row.row);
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
	if (!attempt_missed(n) && mutation_any(&f.mutation) && tx_finish_propose(&f) == RESULT_OK)
		metrics_add(&service_of(n)->metrics.tx_recovered, 1);
	tx_finishing_fini(&f);
}

void tx_told(struct node *n, struct bytes body)
{
	struct msg_tx_told m;

	if (!msg_get_tx_told(body, &m, MSG_VERSION) || m.txid.n != TX_LOCK_TXID_N || m.time > SERVICE_TIME_US_MAX ||
	    (m.state != MSG_TX_CANCELLED && m.state != MSG_TX_COMMITTED)) {
		replica_bad_message(n);
		return;
	}
	for (struct group *g = NULL; (g = replica_next(n, g)) != NULL;)
		if (group_leads(g) && !TAILQ_EMPTY(&group_locks(g)->asked) && replica_room(n) == RESULT_OK)
			finish_in_group(n, g, &m);
}
