/* hashed: every entry is found, whatever else has come, and those with the same hash one after the other. */
#include "cmd/ddb-node/store/linear_hash.h"

#include <stdlib.h>

#include "check.h"
#include "base/prng.h"
#include "base/mem.h"

#define ENTRIES 20000u

TEST(nothing_is_in_an_empty_one)
{
	struct linear_hash h = { .buckets = 0 };

	CHECK(linear_hash_first(&h, 0) == NULL);
	linear_hash_fini(&h);
}

TEST(entries_are_found_while_others_come)
{
	struct linear_hash_entry *e = mem_new(ENTRIES * sizeof *e);
	struct linear_hash h = { .buckets = 0 };
	uint64_t dice = prng_seed(1);
	unsigned lost = 0;

	for (size_t i = 0; i < ENTRIES; i++) {
		size_t known = prng_below(&dice, i + 1);

		e[i].hash = prng_roll(&dice);
		CHECK(linear_hash_first(&h, e[i].hash) == NULL);
		linear_hash_add(&h, &e[i]);
		lost += linear_hash_first(&h, e[i].hash) != &e[i] || linear_hash_first(&h, e[known].hash) != &e[known];
	}
	for (size_t i = 0; i < ENTRIES; i++)
		lost += linear_hash_first(&h, e[i].hash) != &e[i];
	CHECK_INT(lost, 0);
	linear_hash_fini(&h);
	free(e);
}

TEST(the_same_hash_gives_all_entries_that_have_it)
{
	struct linear_hash_entry e[300];
	struct linear_hash h = { .buckets = 0 };
	unsigned n = 0;

	for (size_t i = 0; i < 300; i++) {
		e[i].hash = i % 3 == 0 ? 77 : 77 + (i << 8);     /* others in the same bucket, at first */
		linear_hash_add(&h, &e[i]);
	}
	for (const struct linear_hash_entry *at = linear_hash_first(&h, 77); at != NULL; at = linear_hash_next(at), n++)
		CHECK_INT(at->hash, 77);
	CHECK_INT(n, 100);
	linear_hash_fini(&h);
}

TEST(hashes_depend_on_all_that_is_given)
{
	struct bytes a = BYTES_LIT("0123456789a"), b = BYTES_LIT("0123456789b"), none = BYTES_LIT("");
	uint64_t hash = linear_hash_of(1, 1, a);

	CHECK(hash == linear_hash_of(1, 1, a));
	CHECK(hash != linear_hash_of(2, 1, a));
	CHECK(hash != linear_hash_of(1, 2, a));
	CHECK(hash != linear_hash_of(1, 1, b));
	CHECK(linear_hash_of(1, 1, none) != linear_hash_of(1, 1, (struct bytes){ (const uint8_t *)"\0", 1 }));
}

/* Whoever knows how the hash is made, but not the secret, finds no two keys that it cannot tell apart: these differ only in the highest bits. */
TEST(bits_that_a_product_would_not_mix_count_too)
{
	uint8_t a[16] = { 0 }, b[16] = { 0 };
	uint64_t dice = prng_seed(2);
	unsigned same = 0;

	b[7] = 0x80;
	for (unsigned i = 0; i < 1000; i++) {
		uint64_t secret = prng_roll(&dice);

		b[11] = i % 2 == 0 ? 0x80 : 0;
		b[15] = i % 4 < 2 ? 0x80 : 0;
		same += linear_hash_of(secret, 1, (struct bytes){ a, sizeof a }) == linear_hash_of(secret, 1, (struct bytes){ b, sizeof b });
	}
	CHECK_INT(same, 0);
}

CHECK_MAIN(X(nothing_is_in_an_empty_one) X(entries_are_found_while_others_come) X(the_same_hash_gives_all_entries_that_have_it)
	X(hashes_depend_on_all_that_is_given) X(bits_that_a_product_would_not_mix_count_too))
