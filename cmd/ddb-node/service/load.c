#include "service/load.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/prng.h"
#include "data/token_bucket.h"

/* from one request, so that a few large ones do not displace all others */
#define SAMPLES_MAX (LOAD_KEYS / LOAD_KEYS_MIN)
/* per cent of the cap from which keys are sampled; most partitions never need the memory */
#define WARM (LOAD_HOT / 2)
#define RISING 80 /* per cent of the samples */

struct sample {
	uint8_t hash[KEY_HASH_N]; /* of the partition key */
	uint32_t item;            /* a hash of the whole key */
	bool rises;               /* the sample before had the same partition key and a lower sort key */
};

struct windows { /* use in the current window and the previous one, in microseconds of the cap */
	uint64_t now, before;
};

struct load {
	uint64_t prng;
	uint64_t from_ms;       /* start of the current window */
	struct windows used[2]; /* by load_kind */
	struct sample *key;     /* a ring of LOAD_KEYS, owned; NULL: the partition is cool */
	size_t n, next;
	struct buf last; /* the newest sample's whole key */
};

struct load *load_new(uint64_t seed)
{
	struct load *l = mem_new(sizeof *l);

	l->prng = prng_seed(seed);
	return l;
}

void load_free(struct load *l)
{
	if (l == NULL)
		return;
	buf_fini(&l->last);
	free(l->key);
	free(l);
}

static unsigned percent_of(const struct load *l, const struct windows *w, uint64_t now_ms)
{
	uint64_t ms = now_ms > l->from_ms ? now_ms - l->from_ms : 0;

	return (unsigned)((w->now + w->before * (LOAD_WINDOW_MS - ms) / LOAD_WINDOW_MS) / (LOAD_WINDOW_MS * 10));
}

static unsigned percent(const struct load *l, uint64_t now_ms)
{
	unsigned read = percent_of(l, &l->used[LOAD_READ], now_ms), write = percent_of(l, &l->used[LOAD_WRITE], now_ms);

	return read > write ? read : write;
}

static void advance_window(struct load *l, uint64_t now_ms)
{
	uint64_t windows = now_ms > l->from_ms ? (now_ms - l->from_ms) / LOAD_WINDOW_MS : 0;

	if (windows == 0)
		return;
	l->from_ms += windows * LOAD_WINDOW_MS;
	for (size_t i = 0; i < ARRAY_LEN(l->used); i++)
		l->used[i] = (struct windows){ .before = windows == 1 ? l->used[i].now : 0 };
	if (percent(l, now_ms) >= WARM)
		return;
	free(l->key);
	l->key = NULL;
	l->n = l->next = 0;
}

/* FNV-1a */
static uint32_t hash_of(struct bytes key)
{
	uint32_t h = 0x811c9dc5u;

	for (size_t i = 0; i < key.n; i++)
		h = (h ^ key.p[i]) * 0x01000193u;
	return h;
}

static void add_sample(struct load *l, struct bytes key, uint64_t times)
{
	struct bytes last = buf_view(&l->last);
	struct sample s = { .item = hash_of(key),
		            .rises = last.n > KEY_HASH_N && memcmp(last.p, key.p, KEY_HASH_N) == 0 &&
		                     bytes_cmp(last, key) < 0 };

	memcpy(s.hash, key.p, KEY_HASH_N);
	if (l->key == NULL)
		l->key = mem_new(LOAD_KEYS * sizeof *l->key);
	for (uint64_t i = 0; i < times; i++) {
		l->key[l->next] = s;
		l->next = (l->next + 1) % LOAD_KEYS;
		if (l->n < LOAD_KEYS)
			l->n++;
	}
	buf_clear(&l->last);
	buf_bytes(&l->last, key);
}

void load_add(struct load *l, enum load_kind kind, struct bytes key, uint64_t halves, uint64_t rate, uint64_t now_ms)
{
	uint64_t us = halves * (TOKEN_BUCKET_UNIT / 2) * TOKEN_BUCKET_RATE_UNIT / rate, samples;

	advance_window(l, now_ms);
	l->used[kind].now += us;
	if (key.n < KEY_HASH_N || (l->key == NULL && percent(l, now_ms) < WARM))
		return;
	samples = us / LOAD_STEP_US + (prng_below(&l->prng, LOAD_STEP_US) < us % LOAD_STEP_US);
	if (samples > 0)
		add_sample(l, key, samples < SAMPLES_MAX ? samples : SAMPLES_MAX);
}

/* --- where to split ----------------------------------------------------------------------------------------------- */

static int by_key(const void *a, const void *b)
{
	const struct sample *x = a, *y = b;
	int order = memcmp(x->hash, y->hash, sizeof x->hash);

	return order != 0 ? order : (x->item > y->item) - (x->item < y->item);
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
static void explain_no_split(const struct sample *s, size_t n, struct load_summary *out)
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

bool load_summarize(struct load *l, uint64_t now_ms, struct load_summary *out)
{
	struct sample sorted[LOAD_KEYS];
	size_t at;

	advance_window(l, now_ms);
	*out = (struct load_summary){ .percent = percent(l, now_ms) };
	if (out->percent < LOAD_HOT)
		return false;
	if (l->n < LOAD_KEYS_MIN)
		return true;
	memcpy(sorted, l->key, l->n * sizeof *sorted);
	qsort(sorted, l->n, sizeof *sorted, by_key);
	at = middle(sorted, l->n);
	if (at < l->n / 4 || l->n - at < l->n / 4) {
		explain_no_split(sorted, l->n, out);
		return true;
	}
	out->advice = MSG_HOT_SPLIT;
	out->share = (unsigned)((l->n - at) * 100 / l->n);
	memcpy(out->key, sorted[at].hash, sizeof out->key);
	return true;
}

bool load_is_idle(const struct load *l)
{
	const struct windows *r = &l->used[LOAD_READ], *w = &l->used[LOAD_WRITE];

	return r->now == 0 && r->before == 0 && w->now == 0 && w->before == 0;
}
