#include "pitr/tx_outcome.h"

#include <stdlib.h>
#include <string.h>
#include <uthash.h>

#include "base/mem.h"
#include "data/tx_lock.h"
#include "pitr/last_version.h"

struct held { /* a locked item */
	UT_hash_handle hh;
	struct bytes key, old; /* owned */
	uint8_t txid[TX_LOCK_TXID_N];
	uint64_t since;
};

struct tx_outcome {
	uint64_t time;
	struct held *held;           /* by key */
	struct last_version *images; /* enum tx_outcome_image by key */
	struct last_version *found;  /* txids */
	bool by_txid;
};

struct tx_outcome *tx_outcome_new(bool by_txid)
{
	struct tx_outcome *c = mem_new(sizeof *c);

	c->by_txid = by_txid;
	tx_outcome_begin(c, 0);
	return c;
}

static void release(struct tx_outcome *c, struct held *h)
{
	HASH_DEL(c->held, h);
	free((void *)h->key.p);
	free((void *)h->old.p);
	free(h);
}

void tx_outcome_end(struct tx_outcome *c)
{
	struct held *h, *next;

	HASH_ITER(hh, c->held, h, next)
		release(c, h);
}

uint64_t tx_outcome_time(const struct tx_outcome *c)
{
	return c->time;
}

void tx_outcome_begin(struct tx_outcome *c, uint64_t time)
{
	tx_outcome_end(c);
	last_version_free(c->images);
	last_version_free(c->found);
	c->images = last_version_new();
	c->found = last_version_new();
	c->time = time;
}

void tx_outcome_free(struct tx_outcome *c)
{
	if (c == NULL)
		return;
	tx_outcome_end(c);
	last_version_free(c->images);
	last_version_free(c->found);
	free(c);
}

static void hold(struct tx_outcome *c, const struct entry_row *row, uint64_t time)
{
	struct held *h;
	struct tx_lock l;

	if (!tx_lock_get(row->lock, &l) || l.kind == TX_LOCK_CHECK)
		return;
	h = mem_new(sizeof *h);
	h->since = time;
	h->key = bytes_copy(row->key);
	h->old = l.exists ? bytes_copy(row->image) : BYTES_NONE;
	memcpy(h->txid, l.txid.p, sizeof h->txid);
	HASH_ADD_KEYPTR(hh, c->held, h->key.p, h->key.n, h);
}

/* A locked item changes only when its transaction ends: to the new image by a commit, otherwise back to the old. */
static void finish(struct tx_outcome *c, const struct held *h, const struct entry *e, struct bytes image)
{
	bool changed = !bytes_eq(image, h->old), later = e->timestamp > c->time;
	bool committed = e->commit > 0 ? e->commit <= c->time : changed && !later;

	if (committed && c->by_txid)
		last_version_set(c->found, (struct bytes){ h->txid, sizeof h->txid }, 1);
	if (later && (e->commit > 0 || !changed))
		last_version_set(c->images, h->key, committed ? TX_OUTCOME_NEW : TX_OUTCOME_OLD);
}

void tx_outcome_row(struct tx_outcome *c, const struct entry *e, const struct entry_row *row)
{
	struct held *h;

	HASH_FIND(hh, c->held, row->key.p, row->key.n, h);
	if (row->lock.n == 0 && h != NULL) {
		finish(c, h, e, row->image);
		release(c, h);
	} else if (row->lock.n > 0 && e->timestamp <= c->time) {
		if (h != NULL)
			release(c, h); /* the transaction was prepared again */
		hold(c, row, e->timestamp);
	}
}

bool tx_outcome_has_locks(const struct tx_outcome *c)
{
	return c->held != NULL;
}

/* uthash keeps the order of insertion. */
uint64_t tx_outcome_oldest_lock(const struct tx_outcome *c)
{
	return c->held != NULL ? c->held->since : UINT64_MAX;
}

enum tx_outcome_image tx_outcome_image(struct tx_outcome *c, struct bytes key)
{
	return (enum tx_outcome_image)last_version_of(c->images, key);
}

bool tx_outcome_is_committed(struct tx_outcome *c, struct bytes txid)
{
	return last_version_of(c->found, txid) > 0;
}
