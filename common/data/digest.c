#include "data/digest.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/mem.h"
#include "data/key.h"
#include "data/tx_lock.h"
#include "item/item.h"

/* --- digest buckets ----------------------------------------------------------------------------------------------- */

struct digest_range digest_range(struct bytes low, struct bytes high)
{
	struct digest_range r = { .low = bytes_head(low) };

	r.n = high.n > 0 ? bytes_head(high) - r.low : 0 - r.low;
	return r;
}

static unsigned __int128 length(struct digest_range r)
{
	return r.n > 0 ? r.n : (unsigned __int128)1 << 64;
}

unsigned digest_bucket_of(struct digest_range r, struct bytes key)
{
	uint64_t at = bytes_head(key);
	unsigned __int128 number;

	if (at < r.low)
		return 0;
	number = (unsigned __int128)(at - r.low) * DIGEST_BUCKETS / length(r);
	return number < DIGEST_BUCKETS ? (unsigned)number : DIGEST_BUCKETS - 1;
}

struct bytes digest_first_key(struct digest_range r, unsigned bucket, uint8_t out[8])
{
	if (bucket == 0)
		return BYTES_NONE;
	store_be64(out, r.low + (uint64_t)((bucket * length(r) + DIGEST_BUCKETS - 1) / DIGEST_BUCKETS));
	return (struct bytes){ out, 8 };
}

/* --- hashes ------------------------------------------------------------------------------------------------------- */

struct digest_hasher {
	struct hash_sha256 sha256;
};

struct digest_hasher *digest_hasher_new(void)
{
	return mem_new(sizeof(struct digest_hasher));
}

void digest_hasher_free(struct digest_hasher *h)
{
	free(h);
}

static void hash(struct digest_hasher *h, struct bytes a, struct bytes b, uint8_t out[DIGEST_BYTES])
{
	uint8_t n[8];

	store_u64(n, a.n);
	hash_sha256_init(&h->sha256);
	hash_sha256_add(&h->sha256, (struct bytes){ n, sizeof n });
	hash_sha256_add(&h->sha256, a);
	hash_sha256_add(&h->sha256, b);
	hash_sha256_end(&h->sha256, out);
}

static void add_item(struct digest_bucket *b, struct bytes item, const uint8_t digest[DIGEST_BYTES])
{
	uint64_t low = load_u64(digest);

	b->items++;
	b->bytes += item_size(item);
	b->low += low;
	b->high += load_u64(digest + 8) + (b->low < low);
}

void digest_add_item(struct digest_hasher *h, struct digest_bucket *b, struct bytes key, struct bytes item)
{
	uint8_t digest[DIGEST_BYTES];

	hash(h, key, item, digest);
	add_item(b, item, digest);
}

static uint64_t mix(uint64_t h, uint64_t v)
{
	h = (h ^ v) * 0xbf58476d1ce4e5b9u;
	h = (h ^ h >> 27) * 0x94d049bb133111ebu;
	return h ^ h >> 31;
}

/* Is the row an item that clients see?  A row may be a tombstone, or only lock a key that has no item. */
static bool is_item(struct bytes key, const struct item_head *head)
{
	struct tx_lock lock;

	return !key_is_system(key) && key_local(key) == 0 && !(head->flags & ITEM_HEAD_TOMBSTONE) &&
	       (head->lock.n == 0 || !tx_lock_get(head->lock, &lock) || lock.exists);
}

bool digest_item(struct bytes key, struct bytes row, struct bytes *item)
{
	struct cur c = cur_of(row);
	struct item_head head;

	if (!item_head_get(&c, &head) || !is_item(key, &head))
		return false;
	*item = cur_rest(&c);
	return true;
}

void digest_add_row(struct digest_hasher *h, struct digest_bucket *b, struct bytes key, struct bytes row, uint8_t *out)
{
	uint8_t digest[DIGEST_BYTES], lock[DIGEST_BYTES];
	struct cur c = cur_of(row);
	struct item_head head;
	uint64_t one;

	if (!item_head_get(&c, &head)) { /* a store should have no such row, but it can still be compared */
		head = (struct item_head){ 0 };
		c = cur_of(row);
	}
	hash(h, key, cur_rest(&c), digest);
	one = mix(mix(load_u64(digest + 16), head.slot), head.time_us);
	if (head.lock.n > 0) {
		hash(h, key, head.lock, lock);
		one = mix(one, load_u64(lock));
	}
	if (head.flags != 0)
		one = mix(mix(mix(one, head.flags), head.version_us), head.region);
	if (is_item(key, &head))
		add_item(b, cur_rest(&c), digest);
	b->rows++;
	b->all += one;
	if (out != NULL) {
		memcpy(out, digest, DIGEST_BYTES);
		store_u64(out + DIGEST_BYTES - 8, one);
	}
}

/* --- sums --------------------------------------------------------------------------------------------------------- */

void digest_add(struct digest_bucket *to, const struct digest_bucket *more)
{
	to->items += more->items;
	to->bytes += more->bytes;
	to->low += more->low;
	to->high += more->high + (to->low < more->low);
	to->rows += more->rows;
	to->all += more->all;
}

bool digest_same_items(const struct digest_bucket *a, const struct digest_bucket *b)
{
	return a->items == b->items && a->bytes == b->bytes && a->low == b->low && a->high == b->high;
}

bool digest_same(const struct digest_bucket *a, const struct digest_bucket *b)
{
	return digest_same_items(a, b) && a->rows == b->rows && a->all == b->all;
}
