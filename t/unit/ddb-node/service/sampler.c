/* service/sampler.c: steady traffic, and traffic that moves through the keys.  load.c tests the other advice. */
#include "cmd/ddb-node/service/sampler.h"

#include <stdio.h>
#include <string.h>

#include "base/prng.h"
#include "check.h"
#include "proto/hot.h"

#define KEYS 100000u
#define REQUESTS 2000u

static uint64_t dice;

/* Partition keys are 0..KEYS - 1, in the order of their hashes. */
static struct bytes key_of(uint64_t partition, unsigned sort)
{
	static char key[64];

	snprintf(key, sizeof key, "%0*u:%08u", KEY_HASH_N, (unsigned)partition, sort);
	return bytes_str(key);
}

static struct sampler_advice advice_for(struct bytes (*next)(unsigned i), enum sampler_rule rule, uint64_t seed)
{
	struct sampler *s = sampler_new(seed);
	struct sampler_advice a;

	dice = prng_seed(~seed);
	for (unsigned i = 0; i < REQUESTS; i++)
		sampler_add(s, next(i), 2, 3);
	sampler_advise(s, rule, &a);
	sampler_free(s);
	return a;
}

static struct bytes uniform(unsigned i)
{
	return key_of(prng_below(&dice, KEYS), i);
}

static struct bytes four_items(unsigned i)
{
	return key_of(i % 4, 0);
}

static struct bytes four_growing_keys(unsigned i)
{
	return key_of(i % 4, i);
}

static struct bytes scan(unsigned i)
{
	return key_of(i, 0);
}

static struct bytes scan_backwards(unsigned i)
{
	return key_of(REQUESTS - i, 0);
}

static struct bytes scan_in_segments(unsigned i)
{
	return key_of(i % 8 * (KEYS / 8) + i, 0);
}

static struct bytes scan_of_large_collections(unsigned i)
{
	return key_of(i / 150, i);
}

static struct bytes scan_beside_a_little_else(unsigned i)
{
	return i % 10 == 0 ? uniform(i) : key_of(i * (KEYS / REQUESTS), 0);
}

static struct bytes a_little_scan_beside_hot_items(unsigned i)
{
	return i % 4 == 0 ? scan(i) : key_of(KEYS - 1 - prng_below(&dice, 10), 0);
}

TEST(steady_traffic_is_never_taken_for_a_scan)
{
	struct bytes (*const steady[])(unsigned) = { uniform, four_items, four_growing_keys, a_little_scan_beside_hot_items };

	for (size_t i = 0; i < sizeof steady / sizeof *steady; i++)
		for (uint64_t seed = 0; seed < 20; seed++)
			CHECK_INT(advice_for(steady[i], SAMPLER_UNLESS_MOVING, seed).advice, MSG_HOT_SPLIT);
}

TEST(traffic_that_sweeps_through_the_keys_is_moving)
{
	struct bytes (*const sweep[])(unsigned) = { scan, scan_backwards, scan_in_segments, scan_of_large_collections,
		                                    scan_beside_a_little_else };

	for (size_t i = 0; i < sizeof sweep / sizeof *sweep; i++)
		for (uint64_t seed = 0; seed < 20; seed++)
			CHECK_INT(advice_for(sweep[i], SAMPLER_UNLESS_MOVING, seed).advice, MSG_HOT_MOVING);
	CHECK_INT(advice_for(scan, SAMPLER_ANY_SPLIT, 1).advice, MSG_HOT_SPLIT);
}

TEST(users_are_told_why_moving_heat_is_not_split)
{
	struct sampler_advice a = advice_for(scan, SAMPLER_UNLESS_MOVING, 1);
	struct buf why = { 0 };

	hot_why(&(struct msg_hot_group){ .advice = (uint8_t)a.advice, .share = (uint8_t)a.share }, &why);
	CHECK(bytes_is(buf_view(&why), "100 % of its load moves through the keys in their order, as a scan does"));
	buf_fini(&why);
}

CHECK_MAIN(X(steady_traffic_is_never_taken_for_a_scan) X(traffic_that_sweeps_through_the_keys_is_moving)
           X(users_are_told_why_moving_heat_is_not_split))
