/*
 * vector_kernel: each kernel of this processor, against a plain computation.
 * t/4741-vector-kernels.bats compiles this file for ARM, too, so it uses nothing but the kernels.
 */
#include "cmd/ddb-node/service/vector/vector_kernel.h"

#include <float.h>
#include <math.h>
#include <stdint.h>

#include "check.h"

#define DIMENSIONS_MAX 4096

static uint64_t dice;
static double query[DIMENSIONS_MAX];
static float floats[DIMENSIONS_MAX + 1];
static float *const v = floats + 1; /* nothing is aligned */

/* Between -scale and scale, with all bits of a float in use. */
static float draw(float scale)
{
	dice = dice * 6364136223846793005u + 1442695040888963407u;
	return (float)((double)(int32_t)(dice >> 32) / 2147483648.0 * scale);
}

static size_t fill(size_t dimensions, float query_scale, float scale)
{
	size_t n = vector_kernel_padded(dimensions);

	for (size_t i = 0; i < n; i++) {
		query[i] = i < dimensions ? draw(query_scale) : 0;
		v[i] = i < dimensions ? draw(scale) : 0;
	}
	return n;
}

static void for_each_kernel(void (*check)(const struct vector_kernel *k))
{
	dice = 1;
	check(vector_kernel_find("plain"));
	dice = 1;
	check(vector_kernel_find(NULL));
}

static void check_sums(const struct vector_kernel *k, size_t dimensions, size_t n)
{
	double dot = 0, size = 0, gap = 0, square = 0;

	for (size_t i = 0; i < dimensions; i++) {
		dot += query[i] * v[i];
		size += fabs(query[i] * v[i]);
		gap += (query[i] - v[i]) * (query[i] - v[i]);
		square += (double)v[i] * v[i];
	}
	CHECK(isfinite(size) && isfinite(gap) && isfinite(square));
	CHECK(fabs(k->dot(query, v, n) - dot) <= 1e-12 * size);
	CHECK(fabs(k->gap(query, v, n) - gap) <= 1e-12 * gap);
	CHECK(fabs(vector_kernel_square(v, n) - square) <= 1e-12 * square);
}

static void check_against_plain(const struct vector_kernel *k)
{
	static const float scales[] = { 0, 1e-42f, 1, 1000, FLT_MAX };
	static const size_t sizes[] = { 1, 2, 3, 7, 15, 16, 17, 31, 100, 768, 4095, DIMENSIONS_MAX };

	for (size_t a = 0; a < sizeof scales / sizeof *scales; a++)
		for (size_t b = 0; b < sizeof scales / sizeof *scales; b++)
			for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++)
				check_sums(k, sizes[i], fill(sizes[i], scales[a], scales[b]));
}

TEST(sums_are_those_of_a_plain_computation_from_the_least_floats_to_the_greatest)
{
	for_each_kernel(check_against_plain);
}

static uint64_t mix(uint64_t hash, double d)
{
	uint64_t bits;

	memcpy(&bits, &d, sizeof bits);
	return (hash ^ bits) * 0x100000001b3u;
}

static void check_bits(const struct vector_kernel *k)
{
	uint64_t hash = 0;

	for (size_t dimensions = 1; dimensions <= 1000; dimensions += 9) {
		size_t n = fill(dimensions, 1, dimensions % 2 == 0 ? 3 : 1e6f);

		hash = mix(mix(mix(hash, k->dot(query, v, n)), k->gap(query, v, n)), vector_kernel_square(v, n));
	}
	CHECK_INT(hash >> 1, 7180189583343343009);
}

TEST(all_kernels_give_the_same_bits_on_all_processors)
{
	for_each_kernel(check_bits);
}

static void check_self(const struct vector_kernel *k)
{
	size_t n = fill(777, 1, 1);

	for (size_t i = 0; i < n; i++)
		query[i] = v[i];
	CHECK(k->gap(query, v, n) == 0 && k->dot(query, v, n) == vector_kernel_square(v, n));
}

TEST(a_vector_is_exactly_at_itself)
{
	for_each_kernel(check_self);
}

TEST(kernels_are_found_by_name_if_the_processor_has_them)
{
	const struct vector_kernel *fastest = vector_kernel_find(NULL);

	printf("# the fastest kernel is %s\n", fastest->name);
	CHECK(vector_kernel_find(fastest->name) == fastest);
	CHECK_STR(vector_kernel_find("plain")->name, "plain");
	CHECK(vector_kernel_find("avx2") == NULL || vector_kernel_find("neon") == NULL);
	CHECK(vector_kernel_find("") == NULL && vector_kernel_find("sse") == NULL);
}

CHECK_MAIN(X(sums_are_those_of_a_plain_computation_from_the_least_floats_to_the_greatest)
	   X(all_kernels_give_the_same_bits_on_all_processors)
	   X(a_vector_is_exactly_at_itself)
	   X(kernels_are_found_by_name_if_the_processor_has_them))
