#include "data/vector.h"

#include <assert.h>
#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#define EXACT_POWER_MAX 22                       /* of the powers of ten that a double holds exactly */
#define SPARE_BITS (DBL_MANT_DIG - FLT_MANT_DIG) /* that a double has more than a float */
#define ERROR_ULPS_MAX 16u                       /* of scaled(): it rounds at most 9 times */

static const char *const distances[] = { "COSINE", "EUCLIDEAN", "DOT_PRODUCT" };

bool vector_distance_of(struct bytes name, enum vector_distance *out)
{
	for (*out = VECTOR_COSINE; *out <= VECTOR_DOT_PRODUCT; ++*out)
		if (bytes_is(name, distances[*out]))
			return true;
	return false;
}

/* --- numbers and floats ------------------------------------------------------------------------------------------- */

/* About v * 10^exponent. */
static double scaled(double v, int exponent)
{
	static const double power[EXACT_POWER_MAX + 1] = { 1e0,  1e1,  1e2,  1e3,  1e4,  1e5,  1e6,  1e7,
		                                           1e8,  1e9,  1e10, 1e11, 1e12, 1e13, 1e14, 1e15,
		                                           1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22 };

	for (; exponent > EXACT_POWER_MAX; exponent -= EXACT_POWER_MAX)
		v *= power[EXACT_POWER_MAX];
	for (; exponent < -EXACT_POWER_MAX; exponent += EXACT_POWER_MAX)
		v /= power[EXACT_POWER_MAX];
	return exponent < 0 ? v / power[-exponent] : v * power[exponent];
}

/* Could the error of v decide to which float it rounds?  It could near the middle between two floats. */
static bool is_close_call(double v)
{
	uint64_t bits, middle = (uint64_t)1 << (SPARE_BITS - 1);

	memcpy(&bits, &v, sizeof bits);
	bits &= 2 * middle - 1;
	return bits + ERROR_ULPS_MAX >= middle && bits <= middle + ERROR_ULPS_MAX;
}

/* Doubles decide all but one number in 16 million, and those beyond the range of normal floats. */
float vector_float(const struct num *n)
{
	double v = scaled(n->digits <= INT64_MAX ? (double)(int64_t)n->digits : (double)n->digits, n->exponent);
	char text[NUM_PRINT_MAX];

	if (n->digits == 0 || (v >= (double)FLT_MIN && v <= (double)FLT_MAX && !is_close_call(v)))
		return (float)(n->negative ? -v : v);
	num_print(text, n);
	return strtof(text, NULL);
}

struct num vector_number(float f)
{
	double v = fabs((double)f);

	assert(isfinite(f));
	if (f == 0)
		return num_of_u64(0);
	/* One more digit each time, until FLT_DECIMAL_DIG of them always read back. */
	for (int exponent = (int)floor(log10(v));; exponent--) {
		uint64_t nearest = (uint64_t)(scaled(v, -exponent) + 0.5);

		/* Above a power of two floats are twice as far apart as below it, so the next number may do, too. */
		for (uint64_t digits = nearest; digits <= nearest + 1; digits++) {
			struct num n = { digits, exponent, f < 0 };

			if (vector_float(&n) != f)
				continue;
			for (; digits % 10 == 0; digits /= 10)
				exponent++;
			return (struct num){ digits, exponent, f < 0 };
		}
	}
}

/* --- lists -------------------------------------------------------------------------------------------------------- */

/* Encodings compare as their numbers do, so the first byte shows of most numbers that they are far from the limits. */
enum vector_result vector_check(struct value v, size_t dimensions, size_t *at)
{
	uint8_t low[NUM_BYTES_MAX], high[NUM_BYTES_MAX];
	struct item_iter it = item_iter(v.body);
	struct value element;
	struct num n;

	*at = 0;
	if (v.tag != ITEM_L)
		return VECTOR_NO_LIST;
	if (item_count(v.body) != dimensions)
		return VECTOR_WRONG_SIZE;
	num_encode(low, &(struct num){ 1, FLT_MAX_10_EXP, true });
	num_encode(high, &(struct num){ 1, FLT_MAX_10_EXP, false });
	for (; *at < dimensions; ++*at) {
		if (!item_next_value(&it, &element) || element.tag != ITEM_N || element.body.n == 0)
			return VECTOR_NO_NUMBER;
		if (element.body.p[0] > low[0] && element.body.p[0] < high[0])
			continue;
		if (!num_decode(element.body, &n) || !isfinite(vector_float(&n)))
			return VECTOR_OUT_OF_RANGE;
	}
	return VECTOR_OK;
}

void vector_pack(struct value v, struct buf *out)
{
	struct item_iter it = item_iter(v.body);
	struct value element;

	while (item_next_value(&it, &element)) {
		struct num n;
		float f = num_decode(element.body, &n) ? vector_float(&n) : 0;
		uint32_t bits;

		memcpy(&bits, &f, sizeof bits);
		buf_u32(out, bits);
	}
}

static float load_float(const uint8_t *p)
{
	uint32_t bits = load_u32(p);
	float f;

	memcpy(&f, &bits, sizeof f);
	return f;
}

bool vector_unpack(struct bytes packed, struct item_build *b)
{
	if (packed.n % VECTOR_FLOAT_BYTES != 0)
		return false;
	for (size_t i = 0; i < packed.n; i += VECTOR_FLOAT_BYTES)
		if (!isfinite(load_float(packed.p + i)))
			return false;
	item_build_open(b, ITEM_L);
	for (size_t i = 0; i < packed.n; i += VECTOR_FLOAT_BYTES) {
		struct num n = vector_number(load_float(packed.p + i));

		item_build_n(b, &n);
	}
	item_build_close(b);
	return true;
}
