/*
 * Element i is added to lane i % 16, and `total` adds the lanes.  A fused multiply-add is used only for exact products,
 * where it changes nothing.  A squared difference is rounded first; ISO C fuses nothing across statements.
 */
#include "service/vector/vector_kernel.h"

#include <stdint.h>
#include <string.h>

#define LANES VECTOR_KERNEL_LANES
#define FAR_BYTES 8192u  /* ahead: from memory into the second-level cache, */
#define NEAR_BYTES 1024u /* and from there into the first */

/* The next vector follows in memory, and the processor's own prefetching stops at the end of each 4 KB. */
static inline void prefetch(const float *v)
{
	__builtin_prefetch((const void *)((uintptr_t)v + FAR_BYTES), 0, 2);
	__builtin_prefetch((const void *)((uintptr_t)v + NEAR_BYTES));
}

static inline double total(const double *lane)
{
	double sum[4];

	for (size_t k = 0; k < 4; k++)
		sum[k] = (lane[k] + lane[k + 4]) + (lane[k + 8] + lane[k + 12]);
	return (sum[0] + sum[1]) + (sum[2] + sum[3]);
}

/* --- plain C ------------------------------------------------------------------------------------------------------ */

double vector_kernel_square(const float *v, size_t n)
{
	double lane[LANES] = { 0 };

	for (size_t i = 0; i < n; i += LANES)
#pragma GCC unroll 16
		for (size_t k = 0; k < LANES; k++)
			lane[k] += (double)v[i + k] * v[i + k];
	return total(lane);
}

static double plain_dot(const double *query, const float *v, size_t n)
{
	double lane[LANES] = { 0 };

	for (size_t i = 0; i < n; i += LANES) {
		prefetch(v + i);
#pragma GCC unroll 16
		for (size_t k = 0; k < LANES; k++)
			lane[k] += query[i + k] * v[i + k];
	}
	return total(lane);
}

static double plain_gap(const double *query, const float *v, size_t n)
{
	double lane[LANES] = { 0 };

	for (size_t i = 0; i < n; i += LANES) {
		prefetch(v + i);
#pragma GCC unroll 16
		for (size_t k = 0; k < LANES; k++) {
			double d = v[i + k] - query[i + k], square = d * d;

			lane[k] += square;
		}
	}
	return total(lane);
}

static const struct vector_kernel plain = { "plain", plain_dot, plain_gap };

/* --- AVX2 with FMA ------------------------------------------------------------------------------------------------ */

#if defined(__x86_64__)
#include <immintrin.h>

#define AVX2 __attribute__((target("avx2,fma")))

AVX2 static inline double avx2_total(const __m256d *lanes)
{
	__m256d sum = _mm256_add_pd(_mm256_add_pd(lanes[0], lanes[1]), _mm256_add_pd(lanes[2], lanes[3]));
	double all = (sum[0] + sum[1]) + (sum[2] + sum[3]);

	_mm256_zeroupper(); /* or the caller's SSE instructions are slow; gcc adds it only from -O2 on */
	return all;
}

AVX2 static double avx2_dot(const double *query, const float *v, size_t n)
{
	__m256d lanes[LANES / 4] = { { 0 } };

	for (size_t i = 0; i < n; i += LANES) {
		prefetch(v + i);
#pragma GCC unroll 4
		for (size_t k = 0; k < LANES / 4; k++)
			lanes[k] = _mm256_fmadd_pd(_mm256_cvtps_pd(_mm_loadu_ps(v + i + 4 * k)),
			                           _mm256_loadu_pd(query + i + 4 * k), lanes[k]);
	}
	return avx2_total(lanes);
}

AVX2 static double avx2_gap(const double *query, const float *v, size_t n)
{
	__m256d lanes[LANES / 4] = { { 0 } };

	for (size_t i = 0; i < n; i += LANES) {
		prefetch(v + i);
#pragma GCC unroll 4
		for (size_t k = 0; k < LANES / 4; k++) {
			__m256d d = _mm256_sub_pd(_mm256_cvtps_pd(_mm_loadu_ps(v + i + 4 * k)),
			                          _mm256_loadu_pd(query + i + 4 * k));

			lanes[k] = _mm256_add_pd(lanes[k], _mm256_mul_pd(d, d));
		}
	}
	return avx2_total(lanes);
}

static const struct vector_kernel *fastest(void)
{
	static const struct vector_kernel avx2 = { "avx2", avx2_dot, avx2_gap };

	return __builtin_cpu_supports("avx2") && __builtin_cpu_supports("fma") ? &avx2 : &plain;
}

/* --- NEON, which every 64-bit ARM processor has ------------------------------------------------------------------- */

#elif defined(__aarch64__)
#include <arm_neon.h>

static inline double neon_total(const float64x2_t *lanes)
{
	double lane[LANES];

	memcpy(lane, lanes, sizeof lane);
	return total(lane);
}

static double neon_dot(const double *query, const float *v, size_t n)
{
	float64x2_t lanes[LANES / 2] = { { 0 } };

	for (size_t i = 0; i < n; i += LANES) {
		prefetch(v + i);
#pragma GCC unroll 8
		for (size_t k = 0; k < LANES / 2; k++)
			lanes[k] = vfmaq_f64(lanes[k], vcvt_f64_f32(vld1_f32(v + i + 2 * k)),
			                     vld1q_f64(query + i + 2 * k));
	}
	return neon_total(lanes);
}

static double neon_gap(const double *query, const float *v, size_t n)
{
	float64x2_t lanes[LANES / 2] = { { 0 } };

	for (size_t i = 0; i < n; i += LANES) {
		prefetch(v + i);
#pragma GCC unroll 8
		for (size_t k = 0; k < LANES / 2; k++) {
			float64x2_t d = vsubq_f64(vcvt_f64_f32(vld1_f32(v + i + 2 * k)), vld1q_f64(query + i + 2 * k));

			lanes[k] = vaddq_f64(lanes[k], vmulq_f64(d, d));
		}
	}
	return neon_total(lanes);
}

static const struct vector_kernel *fastest(void)
{
	static const struct vector_kernel neon = { "neon", neon_dot, neon_gap };

	return &neon;
}

#else

static const struct vector_kernel *fastest(void)
{
	return &plain;
}

#endif

const struct vector_kernel *vector_kernel_find(const char *name)
{
	if (name == NULL || strcmp(name, fastest()->name) == 0)
		return fastest();
	return strcmp(name, plain.name) == 0 ? &plain : NULL;
}
