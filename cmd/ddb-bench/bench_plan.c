#include "bench_plan.h"

#include <assert.h>
#include <math.h>
#include <string.h>

#define POOL_SEED 0x6464622d62656e63ull
#define ZETA_EXACT 10000 /* terms that are summed one by one */
#define MARK_PLAIN ':'
#define MARK_COMPRESSIBLE '=' /* no flipped bit turns one into the other */
/* LZ4 saves only the repeated part of a stretch, and leaves 0.56.  zstd packs the characters, too, and leaves 0.46. */
#define STRETCH_BYTES 136
#define STRETCH_RANDOM_BYTES 72

/* --- numbers ------------------------------------------------------------------------------------------------------ */

static uint64_t mix(uint64_t x)
{
	x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9ull;
	x = (x ^ (x >> 27)) * 0x94d049bb133111ebull;
	return x ^ (x >> 31);
}

static uint64_t next_random(uint64_t *dice)
{
	*dice += 0x9e3779b97f4a7c15ull;
	return mix(*dice);
}

static double fraction(uint64_t x)
{
	return (double)(x >> 11) * 0x1p-53;
}

/* The sum of i^-theta for i = 1..n.  Terms past ZETA_EXACT are approximated by the Euler-Maclaurin formula. */
static double zeta(uint64_t n)
{
	const double theta = BENCH_PLAN_ZIPF_THETA;
	uint64_t exact = n < ZETA_EXACT ? n : ZETA_EXACT;
	double sum = 0, a, b;

	for (uint64_t i = 1; i <= exact; i++)
		sum += pow((double)i, -theta);
	if (n == exact)
		return sum;
	a = (double)exact;
	b = (double)n;
	return sum + (pow(b, 1 - theta) - pow(a, 1 - theta)) / (1 - theta) + (pow(b, -theta) - pow(a, -theta)) / 2;
}

uint64_t bench_plan_zipf(const struct bench_plan *p, double u)
{
	const double theta = BENCH_PLAN_ZIPF_THETA;
	double uz = u * p->zeta_n;
	uint64_t rank;

	if (uz < 1)
		return 0;
	if (uz < 1 + pow(0.5, theta))
		return 1;
	rank = (uint64_t)((double)p->items * pow(p->eta * u - p->eta + 1, 1 / (1 - theta)));
	return rank < p->items ? rank : p->items - 1;
}

/* --- requests ----------------------------------------------------------------------------------------------------- */

void bench_plan_init(struct bench_plan *p, enum bench_workload workload, enum bench_keys keys, uint64_t items,
                     uint64_t seed)
{
	assert(items > 0 && items <= BENCH_PLAN_ITEMS_MAX);
	*p = (struct bench_plan){
		.workload = workload,
		.keys = keys,
		.write = BENCH_PLAN_PUT,
		.items = items,
		.dice = mix(seed),
	};
	if (keys != BENCH_PLAN_ZIPF)
		return;
	p->zeta_n = zeta(items);
	if (items > 2)
		p->eta = (1 - pow(2 / (double)items, 1 - BENCH_PLAN_ZIPF_THETA)) / (1 - zeta(2) / p->zeta_n);
}

static bool is_read(enum bench_workload w, uint64_t dice)
{
	switch (w) {
	case BENCH_PLAN_A:
		return dice % 100 < 50;
	case BENCH_PLAN_B:
		return dice % 100 < 95;
	case BENCH_PLAN_C:
		return true;
	case BENCH_PLAN_W:
	case BENCH_PLAN_LOAD:
		break;
	}
	return false;
}

bool bench_plan_next(struct bench_plan *p, struct bench_work *w)
{
	uint64_t dice = next_random(&p->dice);

	w->op = is_read(p->workload, dice >> 32) ? BENCH_PLAN_GET : p->write;
	w->version = dice;
	w->batch = 0;
	if (p->workload == BENCH_PLAN_LOAD) {
		if (p->at == p->items)
			return false;
		w->key = p->at;
		if (p->batches)
			w->batch = p->items - p->at < BENCH_PLAN_BATCH_MAX ? (unsigned)(p->items - p->at)
			                                                   : BENCH_PLAN_BATCH_MAX;
	} else if (p->hot.share > 0 && next_random(&p->dice) % 100 < p->hot.share) {
		w->key = p->hot.keys[next_random(&p->dice) % p->hot.n];
	} else if (p->keys == BENCH_PLAN_UNIFORM) {
		w->key = next_random(&p->dice) % p->items;
	} else {
		/* Scramble the ranks, so that popular keys are spread over the key space. */
		w->key = mix(bench_plan_zipf(p, fraction(next_random(&p->dice))) + 1) % p->items;
	}
	p->at += w->batch > 0 ? w->batch : 1;
	return true;
}

/* --- items -------------------------------------------------------------------------------------------------------- */

void bench_plan_pool(char pool[BENCH_PLAN_POOL_BYTES])
{
	static const char letters[65] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
	uint64_t dice = POOL_SEED;

	for (size_t i = 0; i < BENCH_PLAN_POOL_BYTES; i++)
		pool[i] = letters[next_random(&dice) % 64];
}

void bench_plan_key(uint64_t key, char out[BENCH_PLAN_KEY_BYTES])
{
	assert(key < BENCH_PLAN_ITEMS_MAX);
	memcpy(out, "user", 4);
	for (size_t i = BENCH_PLAN_KEY_BYTES; i > 4; i--, key /= 10)
		out[i - 1] = (char)('0' + key % 10);
}

static size_t filler_at(uint64_t key, uint64_t version)
{
	return mix(key * 31 + version) % BENCH_PLAN_POOL_BYTES;
}

static void put_head(struct buf *b, uint64_t key, uint64_t version, char mark)
{
	static const char digits[] = "0123456789abcdef";
	char head[BENCH_PLAN_VALUE_BYTES_MIN], *hex = head + BENCH_PLAN_KEY_BYTES + 1;

	bench_plan_key(key, head);
	head[BENCH_PLAN_KEY_BYTES] = ':';
	for (unsigned i = 0; i < 16; i++)
		hex[i] = digits[version >> (60 - 4 * i) & 15];
	hex[16] = mark;
	buf_put(b, head, sizeof head);
}

void bench_plan_value(struct buf *b, const char *pool, uint64_t key, uint64_t version, size_t n)
{
	size_t at = filler_at(key, version), step;

	assert(n >= BENCH_PLAN_VALUE_BYTES_MIN);
	put_head(b, key, version, MARK_PLAIN);
	for (n -= BENCH_PLAN_VALUE_BYTES_MIN; n > 0; n -= step) {
		step = BENCH_PLAN_POOL_BYTES - at;
		if (step > n)
			step = n;
		buf_put(b, pool + at, step);
		at = 0;
	}
}

/* Random characters that need no JSON escapes, and then most of them again. */
static void next_stretch(uint64_t *dice, uint8_t out[STRETCH_BYTES])
{
	for (size_t i = 0; i < STRETCH_RANDOM_BYTES; i += 8) {
		uint64_t x = next_random(dice);

		for (size_t k = 0; k < 8; k++, x >>= 8) {
			unsigned c = '#' + ((unsigned)(x & 255) * ('~' - '#') >> 8);

			out[i + k] = (uint8_t)(c + (c >= '\\'));
		}
	}
	memcpy(out + STRETCH_RANDOM_BYTES, out, STRETCH_BYTES - STRETCH_RANDOM_BYTES);
}

void bench_plan_compressible_value(struct buf *b, uint64_t key, uint64_t version, size_t n)
{
	uint64_t dice = mix(mix(key) + version);
	uint8_t stretch[STRETCH_BYTES];
	size_t step;

	assert(n >= BENCH_PLAN_VALUE_BYTES_MIN);
	put_head(b, key, version, MARK_COMPRESSIBLE);
	for (n -= BENCH_PLAN_VALUE_BYTES_MIN; n > 0; n -= step) {
		step = n < sizeof stretch ? n : sizeof stretch;
		next_stretch(&dice, stretch);
		buf_put(b, stretch, step);
	}
}

bool bench_plan_belongs(const char *pool, uint64_t key, struct bytes v)
{
	struct buf wanted = { 0 };
	uint8_t raw[8];
	uint64_t version = 0;
	bool same;

	if (v.n < BENCH_PLAN_VALUE_BYTES_MIN ||
	    !bytes_hex((struct bytes){ v.p + BENCH_PLAN_KEY_BYTES + 1, 16 }, raw, sizeof raw))
		return false;
	for (size_t i = 0; i < sizeof raw; i++)
		version = version << 8 | raw[i];
	if (v.p[BENCH_PLAN_VALUE_BYTES_MIN - 1] == MARK_COMPRESSIBLE)
		bench_plan_compressible_value(&wanted, key, version, v.n);
	else
		bench_plan_value(&wanted, pool, key, version, v.n);
	same = bytes_eq(v, buf_view(&wanted));
	buf_fini(&wanted);
	return same;
}
