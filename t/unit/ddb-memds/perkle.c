/* perkle: t/fuzz/perkle.c compares it with a sorted array; here is what that cannot show. */
#include "cmd/ddb-memds/perkle.h"

#include <stdio.h>
#include <stdlib.h>

#include "check.h"
#include "base/prng.h"
#include "base/mem.h"
#include "seed.h"

static void put(struct perkle *p, const char *key, const char *value)
{
	struct perkle_entry e = perkle_at(p, perkle_put(p, bytes_str(key), bytes_str(value)));

	CHECK(bytes_is(e.key, key) && bytes_is(e.value, value));
}

static uint64_t hash(const struct perkle *p)
{
	return perkle_hash(p, BYTES_NONE, BYTES_NONE);
}

TEST(neighbours_of_a_key)
{
	struct perkle *p = perkle_new();
	struct bytes b = BYTES_LIT("b"), bb = BYTES_LIT("bb"), none = BYTES_NONE, value;
	struct perkle_entry e;

	CHECK(!perkle_floor(p, b, &e) && !perkle_ceiling(p, b, &e) && !perkle_get(p, b, &value) && !perkle_remove(p, b));
	put(p, "a", "1"), put(p, "b", "2"), put(p, "bbb", "3"), put(p, "c", "4"), put(p, "b", "5");
	CHECK_INT(perkle_count(p), 4);
	CHECK(perkle_get(p, b, &value) && bytes_is(value, "5") && !perkle_get(p, bb, &value));
	CHECK(perkle_floor(p, b, &e) && bytes_is(e.key, "b") && bytes_is(e.value, "5"));
	CHECK(perkle_less(p, b, &e) && bytes_is(e.key, "a"));
	CHECK(perkle_greater(p, b, &e) && bytes_is(e.key, "bbb"));
	CHECK(perkle_floor(p, bb, &e) && bytes_is(e.key, "b"));
	CHECK(perkle_ceiling(p, bb, &e) && bytes_is(e.key, "bbb"));
	CHECK(perkle_prefix(p, bb, &e) && bytes_is(e.key, "bbb") && !perkle_prefix(p, BYTES_LIT("bc"), &e));
	CHECK(!perkle_less(p, none, &e) && !perkle_floor(p, none, &e) && perkle_greater(p, none, &e) && bytes_is(e.key, "a"));
	put(p, "", "0");                                 /* an empty key is a key */
	CHECK(perkle_floor(p, none, &e) && bytes_is(e.value, "0") && !perkle_less(p, none, &e));
	CHECK(!perkle_greater(p, BYTES_LIT("c"), &e));
	perkle_free(p);
}

#define KEYS 5000

static void number(uint8_t key[8], uint64_t i)
{
	store_be64(key, i * 0x9e3779b97f4a7c15u);
}

TEST(the_hash_does_not_depend_on_the_order_of_inserts)
{
	struct perkle *up = perkle_new(), *mixed = perkle_new();
	uint64_t seed = seed_get(), dice = prng_seed(seed);
	uint32_t order[KEYS];
	uint8_t key[8];

	for (uint32_t i = 0; i < KEYS; i++) {
		uint32_t other = (uint32_t)prng_below(&dice, i + 1);

		order[i] = order[other];
		order[other] = i;
		number(key, i);
		perkle_put(up, (struct bytes){ key, 8 }, (struct bytes){ key, i % 8 });
	}
	for (uint32_t i = 0; i < KEYS; i++) {
		number(key, order[i]);
		perkle_put(mixed, (struct bytes){ key, 7 }, BYTES_LIT("goes again"));
		perkle_put(mixed, (struct bytes){ key, 8 }, BYTES_LIT("changes"));
	}
	CHECK(hash(up) != hash(mixed));
	for (uint32_t i = KEYS; i-- > 0;) {
		number(key, order[i]);
		perkle_put(mixed, (struct bytes){ key, 8 }, (struct bytes){ key, order[i] % 8 });
		CHECK(perkle_remove(mixed, (struct bytes){ key, 7 }));
	}
	if (hash(up) != hash(mixed) || perkle_count(up) != perkle_count(mixed))
		printf("# SEED=%llu\n", (unsigned long long)seed);
	CHECK(hash(up) == hash(mixed) && perkle_count(mixed) == KEYS);
	perkle_free(up);
	perkle_free(mixed);
}

TEST(hashes_are_the_same_in_every_version)
{
	struct perkle *p = perkle_new();

	CHECK(hash(p) == 0);
	put(p, "orders", "definition");
	put(p, "a", "");
	CHECK(hash(p) == 0x583f47a431e9cf5eu);
	perkle_free(p);
}

TEST(large_entries_and_used_memory)
{
	struct perkle *p = perkle_new();
	size_t n = (size_t)256 << 10, most = 0;
	uint8_t *large = mem_new(n);
	struct bytes value;

	for (uint8_t i = 0; i < 100; i++) {
		large[0] = large[n - 1] = i;
		perkle_put(p, (struct bytes){ &i, 1 }, (struct bytes){ large, n - i });
		perkle_put(p, BYTES_LIT("same"), (struct bytes){ large, n });
	}
	CHECK(perkle_get(p, BYTES_LIT("\x07"), &value) && value.n == n - 7 && value.p[0] == 7);
	CHECK(perkle_get(p, BYTES_LIT("same"), &value) && value.n == n && value.p[n - 1] == 99);
	CHECK(perkle_bytes(p) > 100 * n && perkle_bytes(p) < 130 * n);
	for (uint8_t i = 0; i < 100; i++)
		CHECK(perkle_remove(p, (struct bytes){ &i, 1 }));
	CHECK(perkle_bytes(p) < 25 * n);
	/* Half a million changes of a thousand entries take no more memory than the first thousand. */
	for (uint64_t i = 0; i < 500000; i++) {
		uint64_t key = i % 1000;

		if (i / 1000 % 3 == 2)
			CHECK(perkle_remove(p, (struct bytes){ (uint8_t *)&key, 8 }));
		else
			perkle_put(p, (struct bytes){ (uint8_t *)&key, 8 }, (struct bytes){ large, i / 1000 % 50 });
		if (i == 200000)
			most = perkle_bytes(p);
	}
	CHECK_INT(perkle_bytes(p), most);
	free(large);
	perkle_free(p);
}

CHECK_MAIN(X(neighbours_of_a_key)
X(the_hash_does_not_depend_on_the_order_of_inserts)
X(hashes_are_the_same_in_every_version)
X(large_entries_and_used_memory))
