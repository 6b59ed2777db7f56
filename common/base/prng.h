/*
 * prng: a seeded pseudo-random number generator (xorshift64*, Vigna 2016), for tests and for jitter.
 * It is not cryptographic: two outputs predict all later ones.
 */
#ifndef COMMON_BASE_PRNG_H
#define COMMON_BASE_PRNG_H

#include <stdint.h>

/* The initial state for a seed.  Any seed will do, and neighbouring seeds give different states. */
static inline uint64_t prng_seed(uint64_t seed)
{
	seed = (seed + 1) * 0x9e3779b97f4a7c15u;
	return seed != 0 ? seed : 1;
}

static inline uint64_t prng_roll(uint64_t *state)
{
	*state ^= *state << 13;
	*state ^= *state >> 7;
	*state ^= *state << 17;
	return *state * 0x2545f4914f6cdd1du;
}

/* 0 .. n - 1, n in 1 .. 2^32; from the upper bits, which are the better ones. */
static inline uint64_t prng_below(uint64_t *state, uint64_t n)
{
	return (prng_roll(state) >> 16) % n;
}

#endif
