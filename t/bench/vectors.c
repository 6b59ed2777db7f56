/*
 * vectors: how fast the kernels of a vector search go through memory, and how fast one core can merely read that memory.
 * usage: vectors [VECTORS [DIMENSIONS]]
 * Each line has a name, passes over all vectors a second, GB a second, and the share of plain reading.  Times are CPU time, the best of
 * several rounds.  The line "read" is the bar for a whole search.
 */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/mem.h"
#include "base/prng.h"
#include "cmd/ddb-node/service/vector/vector_kernel.h"

#define ROUNDS 5
#define ROUND_BYTES ((size_t)600 << 20)

static volatile double sink;

static double cpu_seconds(void)
{
	struct timespec t;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

/* It touches every cache line, and prefetches as far ahead as the kernels. */
static double read_only(const double *query, const float *v, size_t n)
{
	const uint64_t *words = (const void *)v;
	uint64_t sum = 0;

	(void)query;
	for (size_t i = 0; i < n / 2; i += 8) {
		__builtin_prefetch((const void *)((uintptr_t)(words + i) + 8192), 0, 2);
		sum += words[i];
	}
	return (double)sum;
}

static double passes_a_second(double (*f)(const double *, const float *, size_t), const double *query, const float *all, size_t vectors,
			      size_t n)
{
	size_t passes = 1 + ROUND_BYTES / (vectors * n * sizeof *all);
	double best = 0;

	for (unsigned round = 0; round < ROUNDS; round++) {
		double start = cpu_seconds(), rate;

		for (size_t pass = 0; pass < passes; pass++)
			for (size_t i = 0; i < vectors; i++)
				sink = f(query, all + i * n, n);
		rate = (double)passes / (cpu_seconds() - start);
		best = rate > best ? rate : best;
	}
	return best;
}

static void report(const char *name, const char *what, double rate, double bar, size_t bytes)
{
	printf("%-5s %-4s %10.1f %7.2f GB/s %4.0f %%\n", name, what, rate, rate * (double)bytes / 1e9, 100 * rate / bar);
}

int main(int argc, char **argv)
{
	static const char *const names[] = { "avx2", "neon", "plain" };
	size_t vectors = argc > 1 ? strtoull(argv[1], NULL, 10) : 100000;
	size_t n = vector_kernel_padded(argc > 2 ? strtoull(argv[2], NULL, 10) : 768), bytes = vectors * n * sizeof(float);
	uint64_t dice = prng_seed(1);
	double *query, bar;
	float *all;

	if (bytes == 0) {
		fprintf(stderr, "usage: vectors [VECTORS [DIMENSIONS]]\n");
		return 2;
	}
	all = mem_new(bytes);
	query = mem_new(n * sizeof *query);
	for (size_t i = 0; i < vectors * n; i++)
		query[i % n] = all[i] = (float)(prng_roll(&dice) % 2001) / 1000 - 1;
	bar = passes_a_second(read_only, query, all, vectors, n);
	report("read", "-", bar, bar, bytes);
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		const struct vector_kernel *k = vector_kernel_find(names[i]);

		if (k == NULL)
			continue;
		report(k->name, "dot", passes_a_second(k->dot, query, all, vectors, n), bar, bytes);
		report(k->name, "gap", passes_a_second(k->gap, query, all, vectors, n), bar, bytes);
	}
	free(all);
	free(query);
	return 0;
}
