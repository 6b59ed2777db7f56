#include "service/load.h"

#include <stdlib.h>

#include "base/mem.h"
#include "data/token_bucket.h"

/* per cent of the cap from which keys are sampled; most partitions never need the memory */
#define WARM (LOAD_HOT / 2)

struct windows { /* use in the current window and the previous one, in microseconds of the cap */
	uint64_t now, before;
};

struct load {
	uint64_t seed;
	uint64_t from_ms;        /* start of the current window */
	struct windows used[2];  /* by load_kind */
	struct sampler *sampler; /* owned; NULL: the partition is cool */
};

struct load *load_new(uint64_t seed)
{
	struct load *l = mem_new(sizeof *l);

	l->seed = seed;
	return l;
}

void load_free(struct load *l)
{
	if (l == NULL)
		return;
	sampler_free(l->sampler);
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
	sampler_free(l->sampler);
	l->sampler = NULL;
}

void load_add(struct load *l, enum load_kind kind, struct bytes key, uint64_t halves, uint64_t rate, uint64_t now_ms)
{
	uint64_t us = halves * (TOKEN_BUCKET_UNIT / 2) * TOKEN_BUCKET_RATE_UNIT / rate;

	advance_window(l, now_ms);
	l->used[kind].now += us;
	if (key.n < KEY_HASH_N || (l->sampler == NULL && percent(l, now_ms) < WARM))
		return;
	if (l->sampler == NULL)
		l->sampler = sampler_new(l->seed);
	sampler_add(l->sampler, key, us, LOAD_STEP_US);
}

bool load_summarize(struct load *l, uint64_t now_ms, struct load_summary *out)
{
	advance_window(l, now_ms);
	*out = (struct load_summary){ .percent = percent(l, now_ms) };
	if (out->percent < LOAD_HOT)
		return false;
	sampler_advise(l->sampler, SAMPLER_ANY_SPLIT, &out->split);
	return true;
}

bool load_is_idle(const struct load *l)
{
	const struct windows *r = &l->used[LOAD_READ], *w = &l->used[LOAD_WRITE];

	return r->now == 0 && r->before == 0 && w->now == 0 && w->before == 0;
}
