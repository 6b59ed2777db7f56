#include "store/linear_hash.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

#define PART_BUCKETS 1024u /* buckets that are allocated at once */

static struct linear_hash_entry **bucket(const struct linear_hash *h, size_t i)
{
	return &h->part[i / PART_BUCKETS][i % PART_BUCKETS];
}

/* If the bucket of a hash does not exist yet, the hash is in the bucket that will be split to make it. */
static size_t bucket_index(const struct linear_hash *h, uint64_t hash)
{
	size_t i = hash & h->mask;

	return i < h->buckets ? i : i & h->mask >> 1;
}

static void grow(struct linear_hash *h)
{
	size_t i = h->buckets;
	struct linear_hash_entry **from, **to;

	if (i % PART_BUCKETS == 0) {
		if ((h->parts & (h->parts - 1)) == 0) /* room for twice as many */
			h->part = mem_resize(h->part, (h->parts > 0 ? 2 * h->parts : 1) * sizeof *h->part);
		h->part[h->parts++] = mem_new(PART_BUCKETS * sizeof **h->part);
	}
	if (i > h->mask)
		h->mask = 2 * h->mask + 1;
	h->buckets++;
	if (i == 0)
		return;
	from = bucket(h, i & h->mask >> 1);
	to = bucket(h, i);
	while (*from != NULL) {
		struct linear_hash_entry *e = *from;

		if ((e->hash & h->mask) != i) {
			from = &e->next;
			continue;
		}
		*from = e->next;
		e->next = NULL;
		*to = e;
		to = &e->next;
	}
}

void linear_hash_add(struct linear_hash *h, struct linear_hash_entry *e)
{
	struct linear_hash_entry **b;

	grow(h);
	__builtin_prefetch(*bucket(h, h->buckets & h->mask >> 1)); /* the next call splits that bucket */
	b = bucket(h, bucket_index(h, e->hash));
	e->next = *b;
	*b = e;
}

void linear_hash_fini(struct linear_hash *h)
{
	MEM_FREE_ALL(h->part, h->parts);
	*h = (struct linear_hash){ .buckets = 0 };
}

static const struct linear_hash_entry *skip_to_hash(const struct linear_hash_entry *e, uint64_t hash)
{
	while (e != NULL && e->hash != hash)
		e = e->next;
	return e;
}

const struct linear_hash_entry *linear_hash_first(const struct linear_hash *h, uint64_t hash)
{
	return h->buckets > 0 ? skip_to_hash(*bucket(h, bucket_index(h, hash)), hash) : NULL;
}

const struct linear_hash_entry *linear_hash_next(const struct linear_hash_entry *e)
{
	return skip_to_hash(e->next, e->hash);
}

/* The upper half of a product depends on all bits of both factors, one of which is secret (as in wyhash). */
static uint64_t mix(uint64_t a, uint64_t b)
{
	__extension__ unsigned __int128 product = (unsigned __int128)a * b;

	return (uint64_t)product ^ (uint64_t)(product >> 64);
}

uint64_t linear_hash_of(uint64_t secret, uint32_t space, struct bytes key)
{
	uint64_t h = mix(secret ^ space, secret | 1) ^ key.n;
	size_t at = 0;

	for (; key.n - at >= 8; at += 8)
		h = mix(h ^ load_u64(key.p + at), secret | 1);
	if (at < key.n) {
		uint8_t last[8] = { 0 };

		memcpy(last, key.p + at, key.n - at);
		h = mix(h ^ load_u64(last), secret | 1);
	}
	return h;
}
