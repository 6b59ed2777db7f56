/* last_version: the last version of each key, of few and of many. */
#include <stdlib.h>

#include "check.h"
#include "cmd/ddb-archive/pitr/last_version.h"
#include "base/prng.h"
#include "base/mem.h"
#include "seed.h"

#define KEYS 50000u

static struct bytes key(uint64_t *k)
{
	return (struct bytes){ (uint8_t *)k, sizeof *k };
}

TEST(a_key_that_never_came_has_none)
{
	struct last_version *n = last_version_new();

	CHECK_INT(last_version_of(n, BYTES_LIT("a")), 0);
	last_version_set(n, BYTES_LIT("a"), 1);
	last_version_set(n, BYTES_LIT(""), 2);
	last_version_set(n, BYTES_LIT("a"), 3);
	CHECK_INT(last_version_of(n, BYTES_LIT("a")), 3);
	CHECK_INT(last_version_of(n, BYTES_LIT("")), 2);
	CHECK_INT(last_version_of(n, BYTES_LIT("b")), 0);
	last_version_free(n);
	last_version_free(NULL);
}

TEST(many_keys)
{
	uint64_t seed = seed_get(), dice = prng_seed(seed), *last = mem_new(KEYS * sizeof *last), wrong = 0;
	struct last_version *n = last_version_new();

	for (uint64_t number = 1; number <= 4 * KEYS; number++) {
		uint64_t k = prng_below(&dice, KEYS);

		last_version_set(n, key(&k), number);
		last[k] = number;
	}
	for (uint64_t k = 0; k < KEYS; k++)
		wrong += last_version_of(n, key(&k)) != last[k];
	if (wrong > 0)
		printf("# SEED=%llu\n", (unsigned long long)seed);
	CHECK_INT(wrong, 0);
	last_version_free(n);
	free(last);
}

CHECK_MAIN(X(a_key_that_never_came_has_none) X(many_keys))
