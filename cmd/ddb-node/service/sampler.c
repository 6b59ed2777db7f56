#include "service/sampler.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/prng.h"

/* from one request, so that a few large ones do not displace all others */
#define SAMPLES_MAX (SAMPLER_KEYS / SAMPLER_KEYS_MIN)
#define RISING 80     /* per cent of the samples */
#define MOVING 50     /* likewise */
#define APART_ITEMS 8 /* so many neighbouring items of one age are no chance: 4 % of steady samples lie in such a run */

struct sample {
	uint8_t hash[KEY_HASH_N]; /* of the partition key */
	uint32_t item;            /* a hash of the whole key */
	bool rises;               /* the sample before had the same partition key and a lower sort key */
	bool newer;               /* in a sorted copy: it is in the newer half */
};

struct sampler {
	uint64_t prng;
	struct sample key[SAMPLER_KEYS]; /* a ring */
	size_t n, next;
	struct buf last; /* the newest sample's whole key */
};

struct sampler *sampler_new(uint64_t seed)
{
	struct sampler *s = mem_new(sizeof *s);

	s->prng = prng_seed(seed);
	return s;
}

void sampler_free(struct sampler *s)
{
	if (s == NULL)
		return;
	buf_fini(&s->last);
	free(s);
}

size_t sampler_count(const struct sampler *s)
{
	return s != NULL ? s->n : 0;
}

/* FNV-1a, mixed once more: similar sort keys must not be neighbours in the order of this hash (percent_apart). */
static uint32_t hash_of(struct bytes key)
{
	uint32_t h = 0x811c9dc5u;

	for (size_t i = 0; i < key.n; i++)
		h = (h ^ key.p[i]) * 0x01000193u;
	return (h ^ h >> 15) * 0x85ebca6bu;
}

static void add_sample(struct sampler *s, struct bytes key, uint64_t times)
{
	struct bytes last = buf_view(&s->last);
	struct sample one = { .item = hash_of(key),
		              .rises = last.n > KEY_HASH_N && memcmp(last.p, key.p, KEY_HASH_N) == 0 &&
		                       bytes_cmp(last, key) < 0 };

	memcpy(one.hash, key.p, KEY_HASH_N);
	for (uint64_t i = 0; i < times; i++) {
		s->key[s->next] = one;
		s->next = (s->next + 1) % SAMPLER_KEYS;
		if (s->n < SAMPLER_KEYS)
			s->n++;
	}
	buf_set(&s->last, key);
}

void sampler_add(struct sampler *s, struct bytes key, uint64_t cost, uint64_t step)
{
	uint64_t times = cost / step + (prng_below(&s->prng, step) < cost % step);

	if (times > 0)
		add_sample(s, key, times < SAMPLES_MAX ? times : SAMPLES_MAX);
}

/* --- where to split ----------------------------------------------------------------------------------------------- */

static int by_key(const void *a, const void *b)
{
	const struct sample *x = a, *y = b;
	int order = memcmp(x->hash, y->hash, sizeof x->hash);

	if (order != 0)
		return order;
	return x->item != y->item ? (x->item > y->item) - (x->item < y->item) : x->newer - y->newer;
}

static bool same_key(const struct sample *a, const struct sample *b)
{
	return memcmp(a->hash, b->hash, sizeof a->hash) == 0;
}

/*
 * The boundary between partition keys that is nearest to the middle of the samples; 0: there is only one partition key.
 */
static size_t middle(const struct sample *s, size_t n)
{
	for (size_t off = 0; off < n / 2; off++) {
		size_t low = n / 2 - off, high = n / 2 + off;

		if (!same_key(&s[low - 1], &s[low]))
			return low;
		if (high < n && !same_key(&s[high - 1], &s[high]))
			return high;
	}
	return 0;
}

/*
 * The partition key in the middle has too much of the load.  Say whether that is one item, rising sort keys, or
 * neither.
 */
static void explain_no_split(const struct sample *s, size_t n, struct sampler_advice *out)
{
	size_t from = n / 2, to = from + 1, most = 0, run = 0, rising = 0;

	while (from > 0 && same_key(&s[from - 1], &s[n / 2]))
		from--;
	while (to < n && same_key(&s[to], &s[n / 2]))
		to++;
	for (size_t i = from; i < to; i++) {
		run = i > from && s[i].item == s[i - 1].item ? run + 1 : 1;
		most = run > most ? run : most;
		rising += s[i].rises;
	}
	memcpy(out->key, s[from].hash, sizeof out->key);
	out->advice = most * 2 > to - from                   ? MSG_HOT_ONE_ITEM
	              : rising * 100 >= (to - from) * RISING ? MSG_HOT_GROWING
	                                                     : MSG_HOT_ONE_KEY;
	out->share = (unsigned)((out->advice == MSG_HOT_ONE_ITEM ? most : to - from) * 100 / n);
}

/*
 * Per cent of the samples that lie in long runs of only older or only newer ones.  Steady traffic mixes the two.  A
 * scan leaves two runs, and each further segment of a parallel scan two more.
 */
static unsigned percent_apart(const struct sample *s, size_t n)
{
	size_t apart = 0;

	for (size_t from = 0, to; from < n; from = to) {
		size_t items = 1;

		for (to = from + 1; to < n && s[to].newer == s[from].newer; to++)
			items += !same_key(&s[to - 1], &s[to]) || s[to - 1].item != s[to].item;
		if (items >= APART_ITEMS)
			apart += to - from;
	}
	return (unsigned)(apart * 100 / n);
}

void sampler_advise(const struct sampler *s, enum sampler_rule rule, struct sampler_advice *out)
{
	struct sample sorted[SAMPLER_KEYS];
	size_t n = sampler_count(s), at;
	unsigned moving;

	*out = (struct sampler_advice){ .advice = MSG_HOT_UNKNOWN };
	if (n < SAMPLER_KEYS_MIN)
		return;
	for (size_t i = 0; i < n; i++) {
		sorted[i] = s->key[(s->next + i) % n]; /* the oldest first */
		sorted[i].newer = i >= n / 2;
	}
	qsort(sorted, n, sizeof *sorted, by_key);
	at = middle(sorted, n);
	if (at < n / 4 || n - at < n / 4) {
		explain_no_split(sorted, n, out);
		return;
	}
	moving = rule == SAMPLER_UNLESS_MOVING ? percent_apart(sorted, n) : 0;
	out->advice = moving >= MOVING ? MSG_HOT_MOVING : MSG_HOT_SPLIT;
	out->share = moving >= MOVING ? moving : (unsigned)((n - at) * 100 / n);
	memcpy(out->key, sorted[at].hash, sizeof out->key);
}
