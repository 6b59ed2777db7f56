#include "store/memtable.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/queue.h>
#include <uthash.h>

#include "base/mem.h"
#include "store/linear_hash.h"
#include "store/prefetch.h"

/*
 * Each space has a skip list (Pugh, "Skip Lists: A Probabilistic Alternative to Balanced Trees") for the order of its
 * keys.  Heights come from a counter, so no choice of keys can flatten the list.  Point lookups use a hash table
 * instead, because a search of the list visits a dozen nodes that are seldom in the processor's cache.  Most
 * lookups are for absent keys, and a small Bloom filter spares them the table, too.
 */
#define HEIGHT_MAX 12
#define FILTER_WORDS 8192

struct chunk { /* the memory of one batch */
	struct buf memory;
	size_t rows; /* nodes that point into it */
	LIST_ENTRY(chunk) link;
};

/*
 * Nodes are allocated from slabs: freeing tens of thousands of nodes one by one would block the loop for milliseconds.
 */
#define SLAB_BYTES (64u << 10)

struct slab {
	struct slab *next;
	size_t used;
	alignas(16) uint8_t room[SLAB_BYTES];
};

/* A link carries the first bytes of the next node's key.  That decides most comparisons without a cache miss. */
struct link {
	struct node *to;
	uint64_t begin;
};

struct node {
	struct linear_hash_entry hashed; /* first: linear_hash_first gives a pointer to it */
	uint32_t space;                  /* 0: its space was dropped */
	struct bytes key, row;
	struct chunk *chunk;
	struct node *before;
	struct link next[]; /* by height */
};

struct space {
	UT_hash_handle hh;
	uint32_t number;
	struct link first[HEIGHT_MAX];
	struct node *last;
	size_t appended_bytes;
};

struct memtable {
	struct space *spaces;
	struct linear_hash nodes; /* of all spaces */
	uint64_t secret;          /* of the hashes */
	uint64_t *filter;         /* NULL before the first batch */
	LIST_HEAD(, chunk) chunks;
	struct slab *slabs;
	uint64_t height_counter;
	size_t bytes, count;
	uint64_t replaced;
};

struct memtable *memtable_new(uint64_t secret)
{
	struct memtable *r = mem_new(sizeof *r);

	r->secret = secret;
	return r;
}

static struct space *find_space(const struct memtable *r, uint32_t number)
{
	struct space *s;

	HASH_FIND(hh, r->spaces, &number, sizeof number, s);
	return s;
}

static void release_chunk(struct chunk *c)
{
	if (--c->rows > 0)
		return;
	LIST_REMOVE(c, link);
	buf_fini(&c->memory);
	free(c);
}

static struct node *node_new(struct memtable *r, unsigned height)
{
	size_t n = (sizeof(struct node) + height * sizeof(struct link) + 15) & ~(size_t)15;
	struct slab *s = r->slabs;

	if (s == NULL || s->used + n > SLAB_BYTES) {
		s = mem_resize(NULL, sizeof *s);
		s->next = r->slabs;
		s->used = 0;
		r->slabs = s;
	}
	s->used += n;
	return (struct node *)(void *)(s->room + s->used - n);
}

void memtable_drop(struct memtable *r, uint32_t space)
{
	struct space *s = find_space(r, space);

	if (s == NULL)
		return;
	for (struct node *n = s->first[0].to; n != NULL; n = n->next[0].to) {
		n->space = 0;
		release_chunk(n->chunk);
		r->count--;
	}
	HASH_DEL(r->spaces, s);
	free(s);
}

void memtable_free(struct memtable *r)
{
	struct space *s, *next;

	if (r == NULL)
		return;
	while (!LIST_EMPTY(&r->chunks)) {
		struct chunk *c = LIST_FIRST(&r->chunks);

		c->rows = 1;
		release_chunk(c);
	}
	linear_hash_fini(&r->nodes);
	free(r->filter);
	while (r->slabs != NULL) {
		struct slab *slab = r->slabs;

		r->slabs = slab->next;
		free(slab);
	}
	HASH_ITER(hh, r->spaces, s, next) {
		HASH_DEL(r->spaces, s);
		free(s);
	}
	free(r);
}

/* One in four reaches the next height. */
static unsigned height(struct memtable *r)
{
	uint64_t x = ++r->height_counter * 0x9e3779b97f4a7c15u;
	unsigned h = 1;

	for (x ^= x >> 32; (x & 3) == 0 && h < HEIGHT_MAX; x >>= 2)
		h++;
	return h;
}

static bool is_below(const struct link *l, struct bytes key, uint64_t begin)
{
	return l->begin != begin ? l->begin < begin : bytes_cmp(l->to->key, key) < 0;
}

/* The hash table goes by the low bits of a hash, and the filter by the high ones. */
static uint64_t *filter_word(const struct memtable *r, uint64_t hash)
{
	return &r->filter[(hash >> 32) % FILTER_WORDS];
}

static uint64_t filter_bits(uint64_t hash)
{
	return (uint64_t)1 << (hash >> 58) | (uint64_t)1 << (hash >> 52 & 63);
}

static struct node *find_node(const struct memtable *r, uint32_t space, struct bytes key, uint64_t hash)
{
	if ((filter_bits(hash) & ~*filter_word(r, hash)) != 0)
		return NULL;
	for (const struct linear_hash_entry *e = linear_hash_first(&r->nodes, hash); e != NULL;
	     e = linear_hash_next(e)) {
		struct node *n = (struct node *)e;

		if (n->space == space && bytes_eq(n->key, key))
			return n;
	}
	return NULL;
}

/* The first node whose key is not below key; before, if not NULL: where a new one would be linked, by height. */
static struct node *search(struct space *s, struct bytes key, struct link **before)
{
	uint64_t begin = bytes_head(key);
	struct link *next = s->first;

	for (int h = HEIGHT_MAX - 1; h >= 0; h--) {
		while (next[h].to != NULL && is_below(&next[h], key, begin))
			next = next[h].to->next;
		if (before != NULL)
			before[h] = &next[h];
	}
	return next[0].to;
}

static void put(struct memtable *r, struct space *s, struct chunk *c, const struct store_row *row)
{
	uint64_t begin = bytes_head(row->key), hash = linear_hash_of(r->secret, s->number, row->key);
	struct node *n = find_node(r, s->number, row->key, hash), *left;
	struct link *before[HEIGHT_MAX];
	unsigned h;

	c->rows++;
	if (n != NULL) {
		release_chunk(n->chunk);
		n->key = row->key;
		n->row = row->row;
		n->chunk = c;
		return;
	}
	n = search(s, row->key, before);
	h = height(r);
	r->count++;
	r->replaced += row->was.bytes; /* the row that it replaces is not in this memtable */
	left = n != NULL ? n->before : s->last;
	n = node_new(r, h);
	*n = (struct node){
		.hashed.hash = hash,
		.space = s->number,
		.key = row->key,
		.row = row->row,
		.chunk = c,
		.before = left,
	};
	*filter_word(r, hash) |= filter_bits(hash);
	linear_hash_add(&r->nodes, &n->hashed);
	for (unsigned i = 0; i < h; i++) {
		n->next[i] = *before[i];
		*before[i] = (struct link){ n, begin };
	}
	if (n->next[0].to != NULL)
		n->next[0].to->before = n;
	else
		s->last = n;
	s->appended_bytes += s->last == n ? row->key.n + row->row.n : 0;
}

void memtable_add(struct memtable *r, uint32_t space, struct store_batch *b)
{
	struct chunk *c = mem_new(sizeof *c);
	struct space *s = find_space(r, space);

	if (s == NULL) {
		s = mem_new(sizeof *s);
		s->number = space;
		HASH_ADD(hh, r->spaces, number, sizeof s->number, s);
	}
	if (r->filter == NULL)
		r->filter = mem_new(FILTER_WORDS * sizeof *r->filter);
	c->memory = b->memory;
	c->rows = 1; /* holds the chunk until all rows are added */
	LIST_INSERT_HEAD(&r->chunks, c, link);
	r->bytes += b->memory.n;
	for (size_t i = 0; i < b->n; i++)
		put(r, s, c, &b->rows[i]);
	release_chunk(c);
	free(b->rows);
	b->rows = NULL;
	b->n = 0;
	b->memory = (struct buf){ 0 };
}

size_t memtable_bytes(const struct memtable *r)
{
	return r->bytes;
}

size_t memtable_count(const struct memtable *r)
{
	return r->count;
}

uint64_t memtable_replaced(const struct memtable *r)
{
	return r->replaced;
}

size_t memtable_appended_bytes(const struct memtable *r, uint32_t space)
{
	const struct space *s = find_space(r, space);

	return s != NULL ? s->appended_bytes : 0;
}

bool memtable_get(const struct memtable *r, uint32_t space, struct bytes key, struct bytes *row)
{
	const struct node *n = r->count > 0 ? find_node(r, space, key, linear_hash_of(r->secret, space, key)) : NULL;

	if (n == NULL)
		return false;
	*row = n->row;
	return true;
}

struct memtable_walk memtable_seek(const struct memtable *r, uint32_t space, struct bytes from, bool reverse)
{
	struct space *s = find_space(r, space);
	struct node *n;

	if (s == NULL)
		return (struct memtable_walk){ NULL, reverse };
	if (reverse && from.n == 0)
		return (struct memtable_walk){ s->last, true };
	n = search(s, from, NULL);
	if (reverse && (n == NULL || !bytes_eq(n->key, from)))
		n = n != NULL ? n->before : s->last;
	return (struct memtable_walk){ n, reverse };
}

bool memtable_next(struct memtable_walk *w, struct bytes *key, struct bytes *row)
{
	const struct node *n = w->at;

	if (n == NULL)
		return false;
	*key = n->key;
	*row = n->row;
	w->at = w->reverse ? n->before : n->next[0].to;
	return true;
}

void memtable_prefetch(const struct memtable_walk *w)
{
	const struct node *n = w->at;

	if (n == NULL)
		return;
	if (n->next[0].to != NULL)
		prefetch_bytes(n->next[0].to, sizeof *n);
	prefetch_bytes(n->key.p, n->key.n);
	if (n->row.n > 0)
		prefetch_bytes(n->row.p, n->row.n);
}

size_t memtable_spaces(const struct memtable *r, uint32_t **out)
{
	size_t n = 0;

	*out = mem_new(HASH_COUNT(r->spaces) * sizeof **out);
	for (const struct space *s = r->spaces; s != NULL; s = s->hh.next)
		(*out)[n++] = s->number;
	if (n > 0)
		qsort(*out, n, sizeof **out, mem_order_u32);
	return n;
}
