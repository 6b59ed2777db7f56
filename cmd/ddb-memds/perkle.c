#include "perkle.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

/*
 * A bit position in a key is (byte << 4 | bit).  Bit 0 says whether the key has that byte at all, so that a key sorts
 * before its extensions.  Bits 1 to 8 are the bits of the byte, the highest first.
 */
#define NOWHERE UINT32_MAX

#define BLOCK_BITS 19 /* a block has 2^19 units of 4 bytes: MEM_HUGE */
#define BLOCK_UNITS ((uint32_t)1 << BLOCK_BITS)
#define PIECE_UNITS_MAX 256u
#define LEAF ((uint32_t)1 << 31) /* in a reference: the piece is a leaf.  0: no node */

struct pool {                           /* pieces of a few units, which never move */
	uint32_t **block, blocks, used; /* units of the last block */
	/* free lists, by length; each piece holds the number of the next; 0: none */
	uint32_t vacant[PIECE_UNITS_MAX + 1];
};

struct inner {
	uint32_t child[2], at; /* at: the first bit position in which the keys of the two children differ */
};

/*
 * The cost of a descent is the number of cache lines that it reads.  So nodes that are near each other in the tree
 * share a line (see pack), and their hashes, which lookups do not need, are stored elsewhere.  A node's number is 8
 * times the number of its line, plus its slot in the line.
 */
#define LINE_NODES 5
#define PACK_MIN 200  /* a smaller tree is in the cache anyway */
#define LINES_BITS 15 /* lines of a block: MEM_HUGE */
#define LINES ((uint32_t)1 << LINES_BITS)

struct line {
	struct inner node[LINE_NODES];
	uint32_t spare;
};

struct nodes {
	struct line **block;
	uint64_t **hash;       /* of the nodes of each block */
	uint32_t blocks, next; /* next: the lowest number that was never used */
	uint32_t vacant;       /* the free list of removed nodes, linked by child[0] */
	uint32_t scattered;    /* nodes added since the last pack */
};

struct leaf {
	uint16_t key_n, value_n; /* if both are FAR, bytes holds a struct far */
	uint8_t bytes[];         /* key, value */
};

#define FAR UINT16_MAX
#define NEAR_MAX (PIECE_UNITS_MAX * 4 - sizeof(struct leaf))

struct far {
	uint8_t *bytes;
	uint32_t key_n, value_n;
};

struct perkle {
	uint32_t root;
	size_t count, far_bytes;
	struct nodes inners;
	struct pool leaves;
};

/* --- memory */

static void *piece(const struct pool *p, uint32_t i)
{
	return p->block[i >> BLOCK_BITS] + (i & (BLOCK_UNITS - 1));
}

static void pool_release(struct pool *p, uint32_t i, uint32_t units)
{
	*(uint32_t *)piece(p, i) = p->vacant[units];
	p->vacant[units] = i;
}

/*
 * A small tree must use only the pages that it touches.  So the first block has ordinary pages, and no block is zeroed:
 * calloc would write to all of a block that it takes from freed memory.
 */
static void *new_block(uint32_t number)
{
	return number == 0 ? mem_resize(NULL, MEM_HUGE) : mem_huge(MEM_HUGE);
}

static void add_block(struct pool *p)
{
	if (p->blocks > 0 && p->used < BLOCK_UNITS)
		pool_release(p, (p->blocks - 1) << BLOCK_BITS | p->used, BLOCK_UNITS - p->used);
	assert(p->blocks < LEAF >> BLOCK_BITS);
	p->block = mem_resize(p->block, (p->blocks + 1) * sizeof *p->block);
	p->block[p->blocks] = new_block(p->blocks);
	p->blocks++;
	p->used = p->blocks == 1; /* no piece has the number 0 */
}

static uint32_t pool_alloc(struct pool *p, uint32_t units)
{
	uint32_t i = p->vacant[units];

	if (i != 0) {
		p->vacant[units] = *(uint32_t *)piece(p, i);
		return i;
	}
	if (p->blocks == 0 || p->used + units > BLOCK_UNITS)
		add_block(p);
	i = (p->blocks - 1) << BLOCK_BITS | p->used;
	p->used += units;
	return i;
}

static void pool_clear(struct pool *p)
{
	for (uint32_t i = 0; i < p->blocks; i++)
		free(p->block[i]);
	free(p->block);
	*p = (struct pool){ 0 };
}

/* --- inner nodes */

static struct inner *inner(const struct perkle *p, uint32_t ref)
{
	uint32_t line = ref >> 3;

	return &p->inners.block[line >> LINES_BITS][line & (LINES - 1)].node[ref & 7];
}

static uint64_t *inner_hash(const struct perkle *p, uint32_t ref)
{
	uint32_t line = ref >> 3;

	return &p->inners.hash[line >> LINES_BITS][(line & (LINES - 1)) * LINE_NODES + (ref & 7)];
}

static uint32_t next_inner(struct nodes *s)
{
	uint32_t ref = s->next > 0 ? s->next : 1; /* no node has the number 0 */

	if (ref >> 3 >> LINES_BITS == s->blocks) {
		s->block = mem_resize(s->block, (s->blocks + 1) * sizeof *s->block);
		s->hash = mem_resize(s->hash, (s->blocks + 1) * sizeof *s->hash);
		s->block[s->blocks] = new_block(s->blocks);
		s->hash[s->blocks++] = mem_resize(NULL, LINES * LINE_NODES * sizeof(uint64_t));
	}
	s->next = (ref & 7) == LINE_NODES - 1 ? (ref | 7) + 1 : ref + 1;
	return ref;
}

static uint32_t new_inner(struct perkle *p)
{
	uint32_t ref = p->inners.vacant;

	p->inners.scattered++;
	if (ref == 0)
		return next_inner(&p->inners);
	p->inners.vacant = inner(p, ref)->child[0];
	return ref;
}

static void drop_inner(struct perkle *p, uint32_t ref)
{
	inner(p, ref)->child[0] = p->inners.vacant;
	p->inners.vacant = ref;
}

static void clear_inners(struct nodes *s)
{
	for (uint32_t i = 0; i < s->blocks; i++) {
		free(s->block[i]);
		free(s->hash[i]);
	}
	free(s->block);
	free(s->hash);
	*s = (struct nodes){ 0 };
}

struct links { /* where references to inner nodes are */
	uint32_t **v;
	size_t n, room;
};

static void add_link(struct links *l, uint32_t *link)
{
	MEM_GROW(l->v, l->n, l->room, 64);
	l->v[l->n++] = link;
}

/* Lay the inner nodes out anew: a node shares a cache line with its nearest descendants. */
static void pack(struct perkle *p)
{
	struct perkle old = *p;
	struct links todo = { 0 };

	p->inners = (struct nodes){ 0 };
	add_link(&todo, &p->root);
	while (todo.n > 0) {
		uint32_t *near[2 * LINE_NODES + 1] = { todo.v[--todo.n] }, ref;
		size_t n = 1, i = 0;

		do {
			ref = next_inner(&p->inners);
			*inner(p, ref) = *inner(&old, *near[i]);
			*inner_hash(p, ref) = *inner_hash(&old, *near[i]);
			*near[i++] = ref;
			for (unsigned side = 0; side < 2; side++)
				if (!(inner(p, ref)->child[side] & LEAF))
					near[n++] = &inner(p, ref)->child[side];
		} while (i < n && (ref & 7) != LINE_NODES - 1);
		while (i < n)
			add_link(&todo, near[i++]);
	}
	free(todo.v);
	clear_inners(&old.inners);
}

/* --- leaves */

static struct perkle_entry entry(const struct perkle *p, uint32_t ref)
{
	const struct leaf *l = piece(&p->leaves, ref & ~LEAF);
	struct far f = { (uint8_t *)(uintptr_t)l->bytes, l->key_n, l->value_n };

	if (l->key_n == FAR)
		memcpy(&f, l->bytes, sizeof f);
	return (struct perkle_entry){ { f.bytes, f.key_n }, { f.bytes + f.key_n, f.value_n } };
}

static uint32_t units_of(size_t bytes)
{
	return (uint32_t)((sizeof(struct leaf) + bytes + 3) / 4);
}

static uint32_t new_leaf(struct perkle *p, struct bytes key, struct bytes value)
{
	size_t n = key.n + value.n;
	bool is_far = n > NEAR_MAX;
	uint32_t i = pool_alloc(&p->leaves, units_of(is_far ? sizeof(struct far) : n));
	struct leaf *l = piece(&p->leaves, i);
	uint8_t *to = l->bytes;

	assert(key.n < NOWHERE >> 4 && value.n <= UINT32_MAX);
	if (is_far) {
		struct far f = { to = mem_new(n), (uint32_t)key.n, (uint32_t)value.n };

		memcpy(l->bytes, &f, sizeof f);
		p->far_bytes += n;
	}
	l->key_n = is_far ? FAR : (uint16_t)key.n;
	l->value_n = is_far ? FAR : (uint16_t)value.n;
	if (key.n > 0)
		memcpy(to, key.p, key.n);
	if (value.n > 0)
		memcpy(to + key.n, value.p, value.n);
	return LEAF | i;
}

static void drop_leaf(struct perkle *p, uint32_t ref)
{
	struct perkle_entry e = entry(p, ref);
	size_t n = e.key.n + e.value.n;

	if (n > NEAR_MAX) {
		free((void *)(uintptr_t)e.key.p);
		p->far_bytes -= n;
		n = sizeof(struct far);
	}
	pool_release(&p->leaves, ref & ~LEAF, units_of(n));
}

/* --- hashes.  Both sides of a comparison must have the same ones: ddb-protocol(5). */

/* splitmix64 */
static uint64_t mix(uint64_t x)
{
	x += 0x9e3779b97f4a7c15u;
	x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9u;
	x = (x ^ x >> 27) * 0x94d049bb133111ebu;
	return x ^ x >> 31;
}

/* Eight bytes at a time, the last ones followed by zeros. */
static uint64_t mix_bytes(uint64_t h, struct bytes v)
{
	uint8_t rest[8] = { 0 };

	for (; v.n >= 8; v.p += 8, v.n -= 8)
		h = mix(h ^ load_u64(v.p));
	if (v.n == 0)
		return h;
	memcpy(rest, v.p, v.n);
	return mix(h ^ load_u64(rest));
}

static uint64_t hash_entry(struct bytes key, struct bytes value)
{
	return mix_bytes(mix_bytes(mix((uint64_t)key.n << 32 ^ value.n), key), value);
}

static uint64_t hash_of(const struct perkle *p, uint32_t ref)
{
	struct perkle_entry e;

	if (ref == 0)
		return 0;
	if (!(ref & LEAF))
		return *inner_hash(p, ref);
	e = entry(p, ref);
	return hash_entry(e.key, e.value);
}

/* --- descents */

static unsigned bit(struct bytes key, uint32_t at)
{
	size_t i = at >> 4;

	return i >= key.n ? 0 : (at & 15) == 0 ? 1 : key.p[i] >> (8 - (at & 15)) & 1;
}

/* The first bit position in which two keys differ; NOWHERE if they are equal. */
static uint32_t first_difference(struct bytes a, struct bytes b)
{
	size_t n = a.n < b.n ? a.n : b.n, i = 0;

	while (i + 8 <= n && load_u64(a.p + i) == load_u64(b.p + i))
		i += 8;
	while (i < n && a.p[i] == b.p[i])
		i++;
	if (i < n)
		return (uint32_t)i << 4 | (uint32_t)(__builtin_clz((unsigned)(a.p[i] ^ b.p[i])) - 23);
	return a.n == b.n ? NOWHERE : (uint32_t)i << 4;
}

/* The only leaf that can have the key.  The tree must not be empty. */
static uint32_t candidate_leaf(const struct perkle *p, struct bytes key)
{
	uint32_t ref = p->root;

	while (!(ref & LEAF)) {
		const struct inner *n = inner(p, ref);

		ref = n->child[bit(key, n->at)];
	}
	return ref;
}

/* The first (0) or last (1) leaf. */
static uint32_t edge(const struct perkle *p, uint32_t ref, unsigned side)
{
	while (!(ref & LEAF))
		ref = inner(p, ref)->child[side];
	return ref;
}

struct way {
	/* the lowest subtrees passed on the left and on the right (0: none), and the last bit position */
	uint32_t beside[2], last;
};

/*
 * Descend along the key through the nodes whose bit position is before `at`.  The direction cannot be predicted, so the
 * loop does not branch on it.
 */
static uint32_t follow_key(const struct perkle *p, struct bytes key, uint32_t at, struct way *w)
{
	uint32_t ref = p->root;

	*w = (struct way){ 0 };
	while (!(ref & LEAF)) {
		const struct inner *n = inner(p, ref);
		unsigned side = bit(key, n->at);

		if (n->at > at)
			break;
		w->last = n->at;
		w->beside[!side] = n->child[!side];
		ref = n->child[side];
	}
	return ref;
}

/* The nearest entry on one side of the key: 0 before it, 1 after it.  same: the key's own entry counts, too. */
static bool beside(const struct perkle *p, struct bytes key, unsigned side, bool same, struct perkle_entry *e)
{
	uint32_t ref, at, next;
	struct way w;

	if (p->root == 0)
		return false;
	ref = follow_key(p, key, NOWHERE, &w);
	/* One of two entries will be the answer, so fetch both from memory in parallel. */
	__builtin_prefetch(piece(&p->leaves, ref & ~LEAF));
	next = w.beside[side];
	if (next != 0)
		__builtin_prefetch(piece(&p->leaves, (next = edge(p, next, !side)) & ~LEAF));
	at = first_difference(key, entry(p, ref).key);
	if (at < w.last) {
		ref = follow_key(p, key, at, &w);
		next = w.beside[side];
	}
	/*
	 * Either ref has the key, or all keys below ref differ from the key in the same bit, and so lie on the same
	 * side of it.
	 */
	if (at == NOWHERE ? !same : bit(key, at) == side)
		ref = next;
	if (ref == 0)
		return false;
	*e = entry(p, edge(p, ref, !side));
	return true;
}

/* --- entries */

struct perkle_entry perkle_at(const struct perkle *p, uint32_t handle)
{
	return entry(p, handle);
}

bool perkle_get(const struct perkle *p, struct bytes key, struct bytes *value)
{
	struct perkle_entry e;

	if (p->root == 0)
		return false;
	e = entry(p, candidate_leaf(p, key));
	if (!bytes_eq(e.key, key))
		return false;
	*value = e.value;
	return true;
}

/*
 * Add to the hashes of all inner nodes on the path to `at`.  Returns the address of the reference at which the path
 * ends.
 */
static uint32_t *descend(struct perkle *p, struct bytes key, uint32_t at, uint64_t hash)
{
	uint32_t *link = &p->root;

	while (*link != 0 && !(*link & LEAF) && inner(p, *link)->at < at) {
		struct inner *n = inner(p, *link);

		*inner_hash(p, *link) += hash;
		link = &n->child[bit(key, n->at)];
	}
	return link;
}

uint32_t perkle_put(struct perkle *p, struct bytes key, struct bytes value)
{
	uint64_t hash = hash_entry(key, value);
	uint32_t old = p->root != 0 ? candidate_leaf(p, key) : 0,
		 at = old != 0 ? first_difference(key, entry(p, old).key) : 0;
	uint32_t fresh, parent, *link;
	struct inner *n;

	if (old != 0 && at == NOWHERE && bytes_eq(entry(p, old).value, value))
		return old;
	fresh = new_leaf(p, key, value);
	if (old != 0 && at == NOWHERE) {
		*descend(p, key, at, hash - hash_of(p, old)) = fresh;
		drop_leaf(p, old);
		return fresh;
	}
	p->count++;
	link = descend(p, key, at, hash);
	if (old == 0) {
		*link = fresh;
		return fresh;
	}
	parent = new_inner(p);
	n = inner(p, parent);
	n->at = at;
	n->child[bit(key, at)] = fresh;
	n->child[!bit(key, at)] = *link;
	*inner_hash(p, parent) = hash + hash_of(p, *link);
	*link = parent;
	if (p->inners.scattered > PACK_MIN && p->inners.scattered > p->count / 4)
		pack(p);
	return fresh;
}

bool perkle_remove(struct perkle *p, struct bytes key)
{
	uint32_t old = p->root != 0 ? candidate_leaf(p, key) : 0, parent, *link = &p->root, *above = NULL;
	uint64_t hash;

	if (old == 0 || !bytes_eq(entry(p, old).key, key))
		return false;
	hash = hash_of(p, old);
	while (*link != old) {
		struct inner *n = inner(p, *link);

		*inner_hash(p, *link) -= hash;
		above = link;
		link = &n->child[bit(key, n->at)];
	}
	drop_leaf(p, old);
	if (--p->count == 0) {
		pool_clear(&p->leaves);
		clear_inners(&p->inners);
		p->root = 0;
		return true;
	}
	parent = *above;
	*above = inner(p, parent)->child[link == &inner(p, parent)->child[0]];
	drop_inner(p, parent);
	return true;
}

bool perkle_floor(const struct perkle *p, struct bytes key, struct perkle_entry *e)
{
	return beside(p, key, 0, true, e);
}

bool perkle_less(const struct perkle *p, struct bytes key, struct perkle_entry *e)
{
	return beside(p, key, 0, false, e);
}

bool perkle_ceiling(const struct perkle *p, struct bytes key, struct perkle_entry *e)
{
	return beside(p, key, 1, true, e);
}

bool perkle_greater(const struct perkle *p, struct bytes key, struct perkle_entry *e)
{
	return beside(p, key, 1, false, e);
}

bool perkle_prefix(const struct perkle *p, struct bytes prefix, struct perkle_entry *e)
{
	return perkle_ceiling(p, prefix, e) && bytes_starts(e->key, prefix);
}

/* --- ranges */

/* The hash of all entries before a key. */
static uint64_t hash_before(const struct perkle *p, struct bytes key)
{
	uint32_t ref = p->root, at;
	uint64_t sum = 0;

	if (ref == 0 || key.n == 0)
		return 0;
	at = first_difference(key, entry(p, candidate_leaf(p, key)).key);
	while (!(ref & LEAF) && inner(p, ref)->at < at) {
		const struct inner *n = inner(p, ref);
		unsigned way = bit(key, n->at);

		if (way == 1)
			sum += hash_of(p, n->child[0]);
		ref = n->child[way];
	}
	return at != NOWHERE && bit(key, at) == 1 ? sum + hash_of(p, ref) : sum;
}

uint64_t perkle_hash(const struct perkle *p, struct bytes from, struct bytes to)
{
	return (to.n > 0 ? hash_before(p, to) : hash_of(p, p->root)) - hash_before(p, from);
}

struct cuts {
	struct bytes first, last, *v; /* keys of the range */
	size_t n;
};

/* Collect the cuts of the top inner nodes: three levels give seven. */
static void collect_cuts(const struct perkle *p, uint32_t ref, unsigned levels, struct cuts *c)
{
	const struct inner *n;
	struct bytes cut;

	if (ref & LEAF || levels == 0)
		return;
	n = inner(p, ref);
	collect_cuts(p, n->child[0], levels - 1, c);
	/* The shortest prefix of the right side's first key that is greater than the whole left side. */
	cut = (struct bytes){ entry(p, edge(p, n->child[1], 0)).key.p, (n->at >> 4) + 1 };
	if (bytes_cmp(cut, c->first) > 0 && bytes_cmp(cut, c->last) <= 0)
		c->v[c->n++] = cut;
	collect_cuts(p, n->child[1], levels - 1, c);
}

size_t perkle_cut(const struct perkle *p, struct bytes from, struct bytes to, struct bytes cut[PERKLE_CUTS_MAX])
{
	struct perkle_entry first, last;
	struct cuts c = { .v = cut };
	uint32_t ref = p->root, at;

	if (!perkle_ceiling(p, from, &first))
		return 0;
	if (to.n == 0)
		last = entry(p, edge(p, ref, 1));
	else if (!perkle_less(p, to, &last))
		return 0;
	if (bytes_cmp(first.key, last.key) >= 0)
		return 0;
	c.first = first.key;
	c.last = last.key;
	at = first_difference(first.key, last.key);
	while (inner(p, ref)->at < at)
		ref = inner(p, ref)->child[bit(first.key, inner(p, ref)->at)];
	collect_cuts(p, ref, 3, &c);
	return c.n;
}

/* --- the whole tree */

size_t perkle_count(const struct perkle *p)
{
	return p->count;
}

size_t perkle_bytes(const struct perkle *p)
{
	size_t inners = p->inners.blocks *
	                (LINES * (sizeof(struct line) + LINE_NODES * sizeof(uint64_t)) + 2 * sizeof(void *));

	return sizeof *p + p->far_bytes + inners + p->leaves.blocks * (BLOCK_UNITS * 4 + sizeof(void *));
}

struct perkle *perkle_new(void)
{
	return mem_new(sizeof(struct perkle));
}

void perkle_free(struct perkle *p)
{
	struct perkle_entry e, next;

	if (p == NULL)
		return;
	for (bool more = p->far_bytes > 0 && perkle_ceiling(p, BYTES_NONE, &e); more; e = next) {
		more = perkle_greater(p, e.key, &next);
		if (e.key.n + e.value.n > NEAR_MAX)
			free((void *)(uintptr_t)e.key.p);
	}
	pool_clear(&p->leaves);
	clear_inners(&p->inners);
	free(p);
}
