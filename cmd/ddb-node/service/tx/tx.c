/*
 * A group's part in transactions: commits, cancels and reads.  A prepared item is a row with a lock; preparing,
 * committing and cancelling are ordinary writes.  Source: cmd/ddb-node/service/tx/DESIGN, Transactions; Idziorek et
 * al., "Distributed Transactions at Scale in Amazon DynamoDB", ATC'23, section 4.
 */
#include <stdlib.h>

#include "base/mem.h"
#include "data/capacity.h"
#include "data/ledger.h"
#include "expr/expr_eval.h"
#include "item/item.h"
#include "service/index/index_stream.h"
#include "service/tx/tx_impl.h"

/* --- finish ------------------------------------------------------------------------------------------------------- */

bool tx_finish_one(struct tx_finishing *f, struct bytes key)
{
	struct image im = { 0 };
	bool good = image_get(f->n, f->g, key, OVERLAY_NEWEST, &im), own;

	f->keys++;
	if (good && im.slot > f->depends)
		f->depends = im.slot;
	own = good && im.locked && bytes_eq(im.lock.txid, f->txid);
	if (own) {
		struct mutation_item item = { .key = key, .old = im.found ? im.item : BYTES_NONE };
		bool writes = f->commit && im.lock.kind != TX_LOCK_CHECK;

		item.new = writes ? im.lock.image : item.old;
		item.version = writes ? NULL : &im.item_version;
		mutation_item(&f->mutation, &item);
	}
	buf_fini(&im.row);
	return good || attempt_missed(f->n);
}

/*
 * The entries are later than the commit timestamp.  So whoever locks or writes one of the items next gets a later time.
 */
enum result tx_finish_propose(struct tx_finishing *f)
{
	enum result v = mutation_propose(&f->mutation, f->time, &f->depends);

	if (v == RESULT_OK)
		metrics_add(f->commit ? &service_of(f->n)->metrics.tx_committed
		                      : &service_of(f->n)->metrics.tx_cancelled,
		            1);
	return v;
}

/* Each key is finished by itself, so the keys need not be in one entry. */
void tx_finishing_init(struct tx_finishing *f, struct node *n, struct group *g, struct bytes txid, bool commit,
                       uint64_t time)
{
	*f = (struct tx_finishing){ .n = n, .g = g, .txid = txid, .commit = commit, .time = commit ? time : 0 };
	mutation_begin(&f->mutation, n, g);
	f->mutation.apart = true;
	f->mutation.commit = replica_level(n) >= FORMAT_LEVEL_COMMIT_TIMES ? f->time : 0;
}

void tx_finishing_fini(struct tx_finishing *f)
{
	mutation_fini(&f->mutation);
}

/* OK: all keys are added to the mutation.  NO_GROUP: *elsewhere is outside the group's range. */
static enum result finish_keys(struct tx_finishing *f, struct bytes keys, struct bytes *elsewhere)
{
	struct bytes key;

	while (msg_list_next(&keys, &key)) {
		*elsewhere = key;
		if (f->keys == ENTRY_OPS_MAX || key.n == 0 || key.n > ENTRY_KEY_BYTES_MAX)
			return RESULT_INTERNAL;
		if (!group_in_range(f->g, key))
			return RESULT_NO_GROUP;
		heat_touch(f->n, key);
		if (!tx_finish_one(f, key))
			return RESULT_INTERNAL;
	}
	return keys.n == 0 && f->keys > 0 ? RESULT_OK : RESULT_INTERNAL;
}

void tx_finish(struct node *n, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct msg_tx_finish m;
	struct tx_finishing f;
	struct buf out = { 0 };
	struct bytes elsewhere;
	struct group *g;
	enum result v;
	enum result r;
	bool any;

	if (!msg_get_tx_finish(body, &m, MSG_VERSION) || m.txid.n != TX_LOCK_TXID_N || m.time > SERVICE_TIME_US_MAX) {
		reply_refuse(n, NULL, conn, rid, MSG_tx_finished, RESULT_INTERNAL, SERVICE_BAD_REQUEST);
		return;
	}
	g = replica_find(n, m.group);
	g = service_route(n, conn, rid, MSG_tx_finished, m.group, m.table, g != NULL ? group_schema(g) : 0);
	if (g == NULL || !service_may_write(n, g, conn, rid, MSG_tx_finished, BYTES_NONE))
		return;
	service_admit(n, g, HEAT_LEADING);
	tx_finishing_init(&f, n, g, m.txid, m.commit != 0, m.time);
	r = finish_keys(&f, m.keys, &elsewhere);
	if (attempt_missed(n)) {
		tx_finishing_fini(&f);
		return;
	}
	any = r == RESULT_OK && mutation_any(&f.mutation);
	v = any ? tx_finish_propose(&f) : RESULT_OK;
	if (r == RESULT_NO_GROUP) {
		reply_refuse_key(n, g, elsewhere, conn, rid, MSG_tx_finished);
	} else if (r != RESULT_OK) {
		reply_refuse(n, g, conn, rid, MSG_tx_finished, r, r == RESULT_INTERNAL ? SERVICE_BAD_REQUEST : NULL);
	} else if (v != RESULT_OK) {
		reply_refuse(n, g, conn, rid, MSG_tx_finished, v, NULL);
	} else {
		struct msg_tx_finished done = { .indexed = any && index_stream_wait_is_needless(n, g) };

		msg_put_tx_finished(&out, &done, MSG_VERSION);
		(any ? reply_when_chosen : reply_when_leased)(n, g, f.depends, conn, rid, MSG_tx_finished,
		                                              buf_view(&out));
	}
	buf_fini(&out);
	tx_finishing_fini(&f);
}

uint64_t tx_oldest_lock(struct node *n, struct group *g)
{
	struct image im = { 0 };
	uint64_t oldest = repair_state(g) == MSG_DAMAGE_REPAIRING ? 1 : UINT64_MAX; /* a hole may hide a lock */

	for (const struct lock_table_key *k = group_locks(g)->keys; k != NULL; k = k->hh.next)
		if (image_get(n, g, (struct bytes){ k->key, k->n }, group_chosen(g), &im) && im.locked &&
		    im.time < oldest)
			oldest = im.time;
	buf_fini(&im.row);
	return oldest;
}

/* --- get ---------------------------------------------------------------------------------------------------------- */

static enum result get_one(struct node *n, struct group *g, const struct msg_tx_key *k, size_t *bytes,
                           struct buf *results)
{
	struct msg_tx_item a = { 0 };
	struct buf projected = { 0 };
	struct image im = { 0 };
	enum result r = RESULT_OK;

	if (!group_in_range(g, k->key)) {
		r = RESULT_NO_GROUP;
	} else if (!image_get(n, g, k->key, group_chosen(g), &im)) {
		r = attempt_missed(n) ? RESULT_OK : RESULT_INTERNAL; /* go on, so that the fetches overlap */
	} else {
		a.found = im.found;
		a.locked = im.locked;
		a.slot = im.version;
		if (im.found) {
			a.item_bytes = (uint32_t)item_size(im.item);
			a.item = im.item;
			*bytes += im.item.n;
			if (k->projection.n > 0) {
				expr_eval_projection(k->projection, im.item, &projected);
				a.item = buf_view(&projected);
			}
		}
		if (*bytes > LEDGER_TX_BYTES_MAX)
			r = RESULT_INVALID;
		else
			MSG_LIST_PUT(results, tx_item, &a, MSG_VERSION);
	}
	buf_fini(&projected);
	buf_fini(&im.row);
	return r;
}

static enum result get_all(struct node *n, struct group *g, struct bytes gets, struct buf *results,
                           struct bytes *elsewhere)
{
	struct bytes raw;
	uint32_t count = 0;
	size_t bytes = 0;

	for (; msg_list_next(&gets, &raw); count++) {
		struct msg_tx_key k;
		enum result r;

		if (count == ENTRY_OPS_MAX || !msg_get_tx_key(raw, &k, MSG_VERSION) ||
		    (k.projection.n > 0 && !expr_check(k.projection, EXPR_KIND_PROJECTION)))
			return RESULT_INTERNAL;
		*elsewhere = k.key;
		r = get_one(n, g, &k, &bytes, results);
		if (r != RESULT_OK)
			return r;
		heat_touch(n, k.key);
	}
	return gets.n == 0 && count > 0 ? RESULT_OK : RESULT_INTERNAL;
}

/* Transactions cost twice as much as other requests. */
static void charge(struct node *n, struct group *g, const struct msg_tx_get *m, struct bytes results)
{
	struct bytes gets = m->gets, get, part;
	struct msg_tx_item item;
	struct msg_tx_key k;

	while (msg_list_next(&results, &part) && msg_list_next(&gets, &get))
		if (msg_get_tx_item(part, &item, MSG_VERSION) && msg_get_tx_key(get, &k, MSG_VERSION))
			caps_charge(n, g, CAPS_READ, m->cap, 2 * capacity_read_halves(item.item_bytes, true), k.key);
}

void tx_get(struct node *n, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct buf results = { 0 }, out = { 0 };
	struct bytes elsewhere;
	struct msg_tx_get m;
	struct group *g;
	enum result r;

	if (!msg_get_tx_get(body, &m, MSG_VERSION)) {
		reply_refuse(n, NULL, conn, rid, MSG_tx_got, RESULT_INTERNAL, SERVICE_BAD_REQUEST);
		return;
	}
	g = service_route(n, conn, rid, MSG_tx_got, m.group, m.table, m.schema);
	if (g == NULL)
		return;
	if (!group_leads(g)) {
		reply_refuse(n, g, conn, rid, MSG_tx_got, RESULT_NOT_LEADER, NULL);
		return;
	}
	service_admit(n, g, HEAT_LEADING);
	r = get_all(n, g, m.gets, &results, &elsewhere);
	if (attempt_missed(n)) {
		buf_fini(&results);
		return;
	}
	metrics_add(&service_of(n)->metrics.gets, 1);
	if (r == RESULT_OK && !caps_allow(n, g, CAPS_READ, m.cap))
		r = RESULT_THROTTLED;
	else if (m.cap > 0)
		charge(n, g, &m, buf_view(&results));
	if (r == RESULT_NO_GROUP) {
		reply_refuse_key(n, g, elsewhere, conn, rid, MSG_tx_got);
	} else if (r != RESULT_OK) {
		reply_refuse(n, g, conn, rid, MSG_tx_got, r,
		             r == RESULT_INVALID    ? "Aggregated size of the items exceeds the maximum of 4 MB"
		             : r == RESULT_INTERNAL ? SERVICE_BAD_REQUEST
		                                    : NULL);
	} else {
		msg_put_tx_got(&out, &(struct msg_tx_got){ .result = RESULT_OK, .results = buf_view(&results) },
		               MSG_VERSION);
		reply_when_leased(n, g, 0, conn, rid, MSG_tx_got, buf_view(&out));
	}
	buf_fini(&results);
	buf_fini(&out);
}
