#include "replica/rows/lock_table.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

void lock_table_init(struct lock_table *h)
{
	h->keys = NULL;
	TAILQ_INIT(&h->fresh);
	TAILQ_INIT(&h->asked);
	TAILQ_INIT(&h->released);
}

void lock_table_fini(struct lock_table *h)
{
	while (h->keys != NULL)
		lock_table_free(h, h->keys);
}

size_t lock_table_count(const struct lock_table *h)
{
	return HASH_COUNT(h->keys);
}

static struct lock_table_key *find_lock(const struct lock_table *h, struct bytes key)
{
	struct lock_table_key *k = NULL;

	if (h->keys != NULL)
		HASH_FIND(hh, h->keys, key.p, key.n, k);
	return k;
}

bool lock_table_has(const struct lock_table *h, struct bytes key)
{
	return find_lock(h, key) != NULL;
}

static void unlink_key(struct lock_table *h, struct lock_table_key *k)
{
	struct lock_table_keys *list = k->released > 0 ? &h->released : k->asked ? &h->asked : &h->fresh;

	TAILQ_REMOVE(list, k, next);
}

static void link_as_fresh(struct lock_table *h, struct lock_table_key *k, uint64_t now)
{
	k->since = now;
	k->released = 0;
	k->asked = false;
	TAILQ_INSERT_TAIL(&h->fresh, k, next);
}

void lock_table_add(struct lock_table *h, struct bytes key, struct bytes txid, uint64_t now)
{
	struct lock_table_key *k = find_lock(h, key);

	assert(txid.n == TX_LOCK_TXID_N);
	if (k == NULL) {
		k = mem_new(sizeof *k + key.n);
		k->n = key.n;
		memcpy(k->key, key.p, key.n);
		HASH_ADD_KEYPTR(hh, h->keys, k->key, k->n, k);
	} else if (k->released == 0 && memcmp(k->txid, txid.p, TX_LOCK_TXID_N) == 0) {
		return;
	} else {
		unlink_key(h, k);
	}
	memcpy(k->txid, txid.p, TX_LOCK_TXID_N);
	link_as_fresh(h, k, now);
}

void lock_table_release(struct lock_table *h, struct bytes key, uint64_t slot)
{
	struct lock_table_key *k = find_lock(h, key);

	if (k == NULL)
		return;
	unlink_key(h, k);
	k->released = slot;
	TAILQ_INSERT_TAIL(&h->released, k, next);
}

void lock_table_chosen(struct lock_table *h, uint64_t slot)
{
	struct lock_table_key *k;

	while ((k = TAILQ_FIRST(&h->released)) != NULL && k->released <= slot)
		lock_table_free(h, k);
}

void lock_table_retract(struct lock_table *h, uint64_t now)
{
	struct lock_table_key *k;

	while ((k = TAILQ_FIRST(&h->released)) != NULL) {
		unlink_key(h, k);
		link_as_fresh(h, k, now);
	}
}

struct lock_table_key *lock_table_due(const struct lock_table *h, uint64_t now, uint64_t fresh_us, uint64_t asked_us)
{
	struct lock_table_key *k = TAILQ_FIRST(&h->fresh);

	if (k != NULL && now >= k->since + fresh_us)
		return k;
	k = TAILQ_FIRST(&h->asked);
	return k != NULL && now >= k->since + asked_us ? k : NULL;
}

void lock_table_ask(struct lock_table *h, struct lock_table_key *k, struct bytes txid, uint64_t now)
{
	assert(k->released == 0 && txid.n == TX_LOCK_TXID_N);
	unlink_key(h, k);
	memcpy(k->txid, txid.p, TX_LOCK_TXID_N);
	k->since = now;
	k->asked = true;
	TAILQ_INSERT_TAIL(&h->asked, k, next);
}

void lock_table_free(struct lock_table *h, struct lock_table_key *k)
{
	unlink_key(h, k);
	HASH_DEL(h->keys, k);
	free(k);
}
