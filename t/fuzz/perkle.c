/*
 * perkle against a sorted array.  The input is a list of small operations.  Up to eight bytes are a seed for
 * 2,000 random ones; the first input, which is empty, stands for 200,000.
 */
#include "cmd/ddb-memds/perkle.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/prng.h"

#define ENTRIES_MAX 1500
#define KEY_MAX 40

struct plain {
	uint8_t key[KEY_MAX], value;                     /* value: its length, and each of its bytes; 255: 1,500 of them */
	uint8_t n;
};

struct model {
	struct plain v[ENTRIES_MAX];
	size_t n;
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static struct bytes key_of(const struct plain *p)
{
	return (struct bytes){ p->key, p->n };
}

static struct bytes value_of(uint8_t value, uint8_t bytes[1500])
{
	size_t n = value == 255 ? 1500 : value % 64;

	memset(bytes, value, n);
	return (struct bytes){ bytes, n };
}

/* How many keys are less than this one, or the same. */
static size_t rank(const struct model *m, struct bytes key, bool same)
{
	size_t lo = 0, hi = m->n;

	while (lo < hi) {
		size_t mid = (lo + hi) / 2;

		if (bytes_cmp(key_of(&m->v[mid]), key) < (same ? 1 : 0))
			lo = mid + 1;
		else
			hi = mid;
	}
	return lo;
}

static void is_same(const struct plain *p, const struct perkle_entry *e)
{
	uint8_t bytes[1500];

	assert(bytes_eq(e->key, key_of(p)) && bytes_eq(e->value, value_of(p->value, bytes)));
}

static void put(struct perkle *p, struct model *m, struct bytes key, uint8_t value)
{
	size_t i = rank(m, key, false);
	uint8_t bytes[1500];
	struct perkle_entry e;

	if (i == m->n || !bytes_eq(key_of(&m->v[i]), key)) {
		if (m->n == ENTRIES_MAX)
			return;
		memmove(&m->v[i + 1], &m->v[i], (m->n++ - i) * sizeof *m->v);
		m->v[i].n = (uint8_t)key.n;
		if (key.n > 0)
			memcpy(m->v[i].key, key.p, key.n);
	}
	m->v[i].value = value;
	e = perkle_at(p, perkle_put(p, key, value_of(value, bytes)));
	is_same(&m->v[i], &e);
}

static void take_away(struct perkle *p, struct model *m, struct bytes key)
{
	size_t i = rank(m, key, false);
	bool is_there = i < m->n && bytes_eq(key_of(&m->v[i]), key);

	assert(perkle_remove(p, key) == is_there);
	if (is_there)
		memmove(&m->v[i], &m->v[i + 1], (--m->n - i) * sizeof *m->v);
}

static void look(const struct perkle *p, const struct model *m, struct bytes key)
{
	size_t below = rank(m, key, false), upto = rank(m, key, true);
	struct perkle_entry e = { key, BYTES_NONE };

	assert(perkle_get(p, key, &e.value) == (below < upto));
	if (below < upto)
		is_same(&m->v[below], &e);
	assert(perkle_less(p, key, &e) == (below > 0));
	if (below > 0)
		is_same(&m->v[below - 1], &e);
	assert(perkle_floor(p, key, &e) == (upto > 0));
	if (upto > 0)
		is_same(&m->v[upto - 1], &e);
	assert(perkle_ceiling(p, key, &e) == (below < m->n));
	if (below < m->n)
		is_same(&m->v[below], &e);
	assert(perkle_greater(p, key, &e) == (upto < m->n));
	if (upto < m->n)
		is_same(&m->v[upto], &e);
	assert(perkle_prefix(p, key, &e) == (below < m->n && bytes_starts(key_of(&m->v[below]), key)));
}

/* The hash of a range is that of a new tree with its entries alone, and the cuts make parts of it. */
static void range(const struct perkle *p, const struct model *m, struct bytes from, struct bytes to)
{
	size_t first = rank(m, from, false), last = to.n > 0 ? rank(m, to, false) : m->n, i = first;
	struct perkle *part = perkle_new();
	struct bytes cut[PERKLE_CUTS_MAX], before = from;
	struct perkle_entry e;
	uint64_t sum = 0;
	bool more;

	for (more = perkle_ceiling(p, from, &e); more && (to.n == 0 || bytes_cmp(e.key, to) < 0); more = perkle_greater(p, e.key, &e)) {
		is_same(&m->v[i++], &e);
		perkle_put(part, e.key, e.value);
	}
	assert(i == (last > first ? last : first) && perkle_count(part) == i - first);
	if (to.n == 0 || bytes_cmp(from, to) <= 0) {
		size_t cuts = perkle_cut(p, from, to, cut);

		assert(perkle_hash(p, from, to) == perkle_hash(part, BYTES_NONE, BYTES_NONE));
		assert((cuts == 0) == (i - first < 2));
		for (size_t k = 0; k < cuts; before = cut[k++]) {
			assert(bytes_cmp(before, cut[k]) < 0 && rank(m, cut[k], false) > rank(m, before, false));
			sum += perkle_hash(p, before, cut[k]);
		}
		assert(cuts == 0 || to.n == 0 || bytes_cmp(before, to) < 0);
		assert(sum + perkle_hash(p, before, to) == perkle_hash(p, from, to));
	}
	perkle_free(part);
}

/* Short keys of few different bytes, and longer ones that begin alike. */
static struct bytes key_from(uint8_t a, uint8_t b, uint8_t key[KEY_MAX])
{
	size_t n = a % 5 + (a >= 128 ? 30 : 0);

	memset(key, 'k', KEY_MAX);
	for (size_t i = 0; i < a % 5u; i++)
		key[n - 1 - i] = (uint8_t)(b >> 2 * i & 3) * 0x55;
	return (struct bytes){ key, n };
}

static void step(struct perkle *p, struct model *m, const uint8_t op[4])
{
	uint8_t bytes[KEY_MAX], other[KEY_MAX];
	struct bytes key = key_from(op[1], op[2], bytes);

	if (op[0] < 110)
		put(p, m, key, op[3]);
	else if (op[0] < 170)
		take_away(p, m, key);
	else if (op[0] < 253)
		look(p, m, key);
	else
		range(p, m, key, op[3] < 64 ? BYTES_NONE : key_from(op[3], (uint8_t)(op[2] + op[3]), other));
	assert(perkle_count(p) == m->n);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	static struct model m;
	static bool has_begun;
	struct perkle *p = perkle_new();
	uint64_t dice = 0;

	m.n = 0;
	for (size_t i = 0; n > 8 && i + 4 <= n; i += 4)
		step(p, &m, data + i);
	for (size_t i = 0; i < n && n <= 8; i++)
		dice = dice << 8 | data[i];
	dice = prng_seed(dice);
	for (size_t left = n == 0 && !has_begun ? 200000 : n <= 8 ? 2000 : 0; left > 0; left--) {
		uint64_t roll = prng_roll(&dice);

		step(p, &m, (const uint8_t[]){ (uint8_t)(roll >> 56), (uint8_t)(roll >> 48), (uint8_t)(roll >> 40), (uint8_t)(roll >> 32) });
	}
	has_begun = true;
	while (m.n > 0)
		take_away(p, &m, key_of(&m.v[m.n / 2]));
	assert(perkle_hash(p, BYTES_NONE, BYTES_NONE) == 0);
	perkle_free(p);
	return 0;
}
