#include "replica/rows/overlay.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "store/prefetch.h"

/*
 * A B+ tree of two levels leads to the newest version of each key.  It has the first bytes of the keys in place, so a
 * search seldom misses the processor's cache.  Leaves are not merged: versions are short-lived, so leaves become empty.
 * The versions of a key are in a list by slot.  So are all versions, and applied ones are dropped from its head.
 * Invariants: no leaf is empty; both lists ascend.
 */
#define LEAF_KEYS 32

struct version {
	struct version *older, *newer;  /* of the same key */
	struct version *before, *after; /* in the whole overlay */
	struct overlay_version is;
	size_t key_n;
	uint8_t key[];
};

struct key_ref {
	uint64_t head; /* bytes_head of the key */
	struct version *newest;
};

struct leaf {
	uint64_t head;       /* of its first key */
	struct key_ref *key; /* has room for LEAF_KEYS */
	size_t n;
};

struct overlay {
	struct leaf *leaf; /* in key order */
	size_t leaves, cap;
	struct version *first, *last;
	size_t versions, held;
};

struct overlay *overlay_new(void)
{
	return mem_new(sizeof(struct overlay));
}

void overlay_free(struct overlay *o)
{
	if (o == NULL)
		return;
	overlay_applied(o, UINT64_MAX);
	assert(o->leaf == NULL && o->held == 0 && o->versions == 0);
	free(o);
}

/* --- the tree ----------------------------------------------------------------------------------------------------- */

struct place { /* where a key is, or belongs */
	size_t leaf, at;
	struct key_ref *found; /* NULL: it is missing */
};

static struct bytes version_key(const struct version *v)
{
	return (struct bytes){ v->key, v->key_n };
}

/* Is the key of k not above `key`?  k is read only if the heads are equal. */
static bool is_at_most(uint64_t k_head, const struct key_ref *k, uint64_t head, struct bytes key)
{
	return k_head != head ? k_head < head : bytes_cmp(version_key(k->newest), key) <= 0;
}

static struct place find_place(const struct overlay *o, struct bytes key)
{
	uint64_t head = bytes_head(key);
	const struct leaf *l;
	struct key_ref *k;
	size_t i, at;

	ARRAY_BISECT(i, o->leaves, is_at_most(o->leaf[i].head, o->leaf[i].key, head, key));
	if (i == 0)
		return (struct place){ 0 };
	l = &o->leaf[i - 1];
	prefetch_bytes(l->key, l->n * sizeof *l->key);
	ARRAY_BISECT(at, l->n, is_at_most(l->key[at].head, &l->key[at], head, key));
	k = &l->key[at - 1];
	if (k->head == head && bytes_eq(version_key(k->newest), key))
		return (struct place){ i - 1, at - 1, k };
	return (struct place){ i - 1, at, NULL };
}

static struct leaf *add_leaf(struct overlay *o, size_t i)
{
	MEM_GROW(o->leaf, o->leaves, o->cap, 4);
	memmove(o->leaf + i + 1, o->leaf + i, (o->leaves++ - i) * sizeof *o->leaf);
	o->leaf[i] = (struct leaf){ .key = mem_resize(NULL, LEAF_KEYS * sizeof(struct key_ref)) };
	return &o->leaf[i];
}

/* Returns the place after the split. */
static struct place split_leaf(struct overlay *o, struct place p)
{
	struct leaf *right = add_leaf(o, p.leaf + 1), *left = right - 1;

	left->n = right->n = LEAF_KEYS / 2;
	memcpy(right->key, left->key + left->n, right->n * sizeof *right->key);
	right->head = right->key->head;
	return p.at > left->n ? (struct place){ p.leaf + 1, p.at - left->n, NULL } : p;
}

static void add_key(struct overlay *o, struct place p, struct version *v)
{
	struct leaf *l;

	if (o->leaves == 0)
		add_leaf(o, 0);
	else if (o->leaf[p.leaf].n == LEAF_KEYS)
		p = split_leaf(o, p);
	l = &o->leaf[p.leaf];
	memmove(l->key + p.at + 1, l->key + p.at, (l->n++ - p.at) * sizeof *l->key);
	l->key[p.at] = (struct key_ref){ bytes_head(version_key(v)), v };
	l->head = l->key->head;
}

/* Most groups of a node are idle, so an empty overlay keeps no memory. */
static void remove_leaf(struct overlay *o, size_t i)
{
	free(o->leaf[i].key);
	memmove(o->leaf + i, o->leaf + i + 1, (--o->leaves - i) * sizeof *o->leaf);
	if (o->leaves > 0)
		return;
	free(o->leaf);
	o->leaf = NULL;
	o->cap = 0;
}

static void remove_key(struct overlay *o, struct place p)
{
	struct leaf *l = &o->leaf[p.leaf];

	memmove(l->key + p.at, l->key + p.at + 1, (--l->n - p.at) * sizeof *l->key);
	if (l->n > 0)
		l->head = l->key->head;
	else
		remove_leaf(o, p.leaf);
}

/* --- versions ----------------------------------------------------------------------------------------------------- */

/* Leaves are about half full. */
static size_t size_of(const struct version *v)
{
	return sizeof *v + 2 * sizeof(struct key_ref) + v->key_n + v->is.image.n + v->is.lock.n;
}

static void drop(struct overlay *o, struct version *v)
{
	if (v->newer != NULL)
		v->newer->older = v->older;
	else if (v->older != NULL)
		find_place(o, version_key(v)).found->newest = v->older;
	else
		remove_key(o, find_place(o, version_key(v)));
	if (v->older != NULL)
		v->older->newer = v->newer;
	*(v->before != NULL ? &v->before->after : &o->first) = v->after;
	*(v->after != NULL ? &v->after->before : &o->last) = v->before;
	o->held -= size_of(v);
	o->versions--;
	refbuf_drop(v->is.within);
	free(v);
}

static void link_by_slot(struct overlay *o, struct version *v)
{
	struct version *at = o->last;

	while (at != NULL && at->is.slot > v->is.slot) /* seldom: slots mostly come in order */
		at = at->before;
	v->before = at;
	v->after = at != NULL ? at->after : o->first;
	*(v->before != NULL ? &v->before->after : &o->first) = v;
	*(v->after != NULL ? &v->after->before : &o->last) = v;
}

void overlay_put(struct overlay *o, struct bytes key, const struct overlay_version *from)
{
	struct version *v = mem_resize(NULL, sizeof *v + key.n);
	struct place p = find_place(o, key);

	*v = (struct version){ .is = *from, .key_n = key.n };
	if (key.n > 0)
		memcpy(v->key, key.p, key.n);
	refbuf_hold(from->within);
	o->held += size_of(v);
	o->versions++;
	link_by_slot(o, v);
	if (p.found == NULL) {
		add_key(o, p, v);
		return;
	}
	v->older = p.found->newest;
	v->older->newer = p.found->newest = v;
	assert(v->older->is.slot <= v->is.slot);
	if (v->older->is.slot == v->is.slot)
		drop(o, v->older);
}

static const struct version *version_at(const struct key_ref *k, uint64_t upto)
{
	const struct version *v = k->newest;

	while (v != NULL && v->is.slot > upto)
		v = v->older;
	return v;
}

bool overlay_get(const struct overlay *o, struct bytes key, uint64_t upto, struct overlay_version *out)
{
	const struct key_ref *k = find_place(o, key).found;
	const struct version *v = k != NULL ? version_at(k, upto) : NULL;

	if (v == NULL)
		return false;
	*out = v->is;
	return true;
}

void overlay_applied(struct overlay *o, uint64_t slot)
{
	while (o->first != NULL && o->first->is.slot <= slot) {
		if (o->first->after != NULL)
			prefetch_bytes(o->first->after, sizeof(struct version));
		drop(o, o->first);
	}
}

void overlay_retract(struct overlay *o, uint64_t slot)
{
	while (o->last != NULL && o->last->is.slot >= slot)
		drop(o, o->last);
}

size_t overlay_bytes(const struct overlay *o)
{
	return o->held;
}

size_t overlay_versions(const struct overlay *o)
{
	return o->versions;
}

/* --- cursors ------------------------------------------------------------------------------------------------------ */

void overlay_seek(const struct overlay *o, struct bytes from, bool reverse, uint64_t upto, struct overlay_cursor *c)
{
	struct place p = from.n > 0 ? find_place(o, from) : (struct place){ .leaf = reverse ? o->leaves : 0 };

	*c = (struct overlay_cursor){ o, p.leaf, p.at + (reverse && p.found != NULL), upto, reverse };
}

static const struct key_ref *next_key(struct overlay_cursor *c)
{
	if (c->leaf < c->o->leaves && c->at == c->o->leaf[c->leaf].n) {
		c->leaf++;
		c->at = 0;
	}
	return c->leaf < c->o->leaves ? &c->o->leaf[c->leaf].key[c->at++] : NULL;
}

static const struct key_ref *previous_key(struct overlay_cursor *c)
{
	if (c->at == 0 && c->leaf > 0)
		c->at = c->o->leaf[--c->leaf].n;
	return c->at > 0 ? &c->o->leaf[c->leaf].key[--c->at] : NULL;
}

bool overlay_next(struct overlay_cursor *c, struct bytes *key, struct overlay_version *out)
{
	for (const struct key_ref *k; (k = c->reverse ? previous_key(c) : next_key(c)) != NULL;) {
		const struct version *v = version_at(k, c->upto);

		if (v == NULL)
			continue;
		*key = version_key(v);
		*out = v->is;
		return true;
	}
	return false;
}
