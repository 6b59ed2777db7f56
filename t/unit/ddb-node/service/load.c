/* service/load.c: which partitions are hot, and whether a split would help. */
#include "cmd/ddb-node/service/load.h"

#include <stdio.h>
#include <string.h>

#include "data/token_bucket.h"
#include "check.h"
#include "base/prng.h"

#define CAP 1000

static uint64_t now_ms, dice;

/* A key with this partition key, of 0..255 in order of their hashes, and this sort key. */
static struct bytes key_of(unsigned partition, unsigned sort)
{
	static char key[64];

	snprintf(key, sizeof key, "%c%015d:%08u", (char)(partition + 1), 0, sort);
	return bytes_str(key);
}

/* So many requests of one unit in each of these seconds. */
static void requests(struct load *l, unsigned each, unsigned seconds, struct bytes (*next)(unsigned i))
{
	for (unsigned i = 0; i < each * seconds; i++) {
		load_add(l, LOAD_WRITE, next(i), 2, CAP * TOKEN_BUCKET_RATE_UNIT, now_ms + (uint64_t)i * 1000 / each);
	}
	now_ms += (uint64_t)seconds * 1000;
}

static struct bytes spread(unsigned i)
{
	(void)i;
	return key_of((unsigned)prng_below(&dice, 200), (unsigned)prng_below(&dice, 10));
}

/* Half of the load is in the first tenth of the range. */
static struct bytes skewed(unsigned i)
{
	return key_of((unsigned)prng_below(&dice, i % 2 == 0 ? 20 : 200), 0);
}

static struct bytes one_item(unsigned i)
{
	return i % 5 == 0 ? spread(i) : key_of(77, 1);
}

static struct bytes one_key(unsigned i)
{
	return i % 5 == 0 ? spread(i) : key_of(77, (unsigned)prng_below(&dice, 100000));
}

static struct bytes growing(unsigned i)
{
	return key_of(77, i);
}

static struct load *begin(void)
{
	now_ms = 1000000;
	dice = prng_seed(7);
	return load_new(1);
}

TEST(only_a_partition_that_uses_its_cap_is_hot)
{
	struct load *l = begin();
	struct load_summary told;

	requests(l, CAP / 2, 60, spread);
	CHECK(!load_summarize(l, now_ms, &told));
	CHECK(told.percent >= 49 && told.percent <= 51);
	requests(l, CAP, 60, spread);
	CHECK(load_summarize(l, now_ms, &told));
	CHECK(told.percent >= 99 && told.percent <= 101);
	now_ms += 2 * LOAD_WINDOW_MS;
	CHECK(!load_summarize(l, now_ms, &told));
	CHECK_INT(told.percent, 0);
	load_free(l);
}

TEST(reads_and_writes_have_a_cap_each)
{
	struct load *l = begin();
	struct load_summary told;

	for (unsigned i = 0; i < 10000; i++) {
		load_add(l, LOAD_READ, spread(i), 1, CAP * TOKEN_BUCKET_RATE_UNIT, now_ms + i);
		load_add(l, LOAD_WRITE, spread(i), 1, CAP * TOKEN_BUCKET_RATE_UNIT, now_ms + i);
	}
	CHECK(!load_summarize(l, now_ms + 10000, &told));     /* half of each */
	CHECK(told.percent >= 49 && told.percent <= 51);
	load_free(l);
}

TEST(a_split_halves_the_load_not_the_keys)
{
	struct load *l = begin();
	struct load_summary told;

	requests(l, CAP, 60, skewed);
	CHECK(load_summarize(l, now_ms, &told));
	CHECK_INT(told.split.advice, MSG_HOT_SPLIT);
	CHECK(told.split.share >= 45 && told.split.share <= 55);
	CHECK(told.split.key[0] >= 12 && told.split.key[0] <= 24);   /* of 1..200 */
	load_free(l);
}

TEST(one_item_one_key_and_keys_that_grow_cannot_be_split)
{
	static const struct {
		struct bytes (*next)(unsigned i);
		enum msg_hot_advice advice;
		unsigned from, to;
	} c[] = { { one_item, MSG_HOT_ONE_ITEM, 72, 88 }, { one_key, MSG_HOT_ONE_KEY, 72, 88 }, { growing, MSG_HOT_GROWING, 100, 100 } };

	for (size_t i = 0; i < sizeof c / sizeof *c; i++) {
		struct load *l = begin();
		struct load_summary told;

		requests(l, CAP, 60, c[i].next);
		CHECK(load_summarize(l, now_ms, &told));
		CHECK_INT(told.split.advice, c[i].advice);
		CHECK(told.split.share >= c[i].from && told.split.share <= c[i].to);
		CHECK_INT(told.split.key[0], 78);
		load_free(l);
	}
}

TEST(nothing_is_said_of_keys_before_there_are_enough)
{
	struct load *l = begin();
	struct load_summary told;

	requests(l, 5 * CAP, 1, growing);                /* a second is enough, if it is a hot one */
	CHECK(load_summarize(l, now_ms, &told) && told.split.advice == MSG_HOT_GROWING);
	load_free(l);
	l = begin();
	for (unsigned i = 0; i < 10; i++)                /* scans of which no key is known */
		load_add(l, LOAD_READ, BYTES_NONE, (uint64_t)2 * CAP, CAP * TOKEN_BUCKET_RATE_UNIT, now_ms);
	CHECK(load_summarize(l, now_ms, &told) && told.split.advice == MSG_HOT_UNKNOWN);
	load_free(l);
}

TEST(a_few_large_requests_do_not_hide_the_others)
{
	struct load *l = begin();
	struct load_summary told;

	requests(l, CAP, 60, spread);
	for (unsigned i = 0; i < 3; i++)
		load_add(l, LOAD_WRITE, key_of(77, 0), 2000 * CAP, CAP * TOKEN_BUCKET_RATE_UNIT, now_ms);
	CHECK(load_summarize(l, now_ms, &told));
	CHECK_INT(told.split.advice, MSG_HOT_SPLIT);
	load_free(l);
}

TEST(a_load_is_over_when_nothing_was_used_for_two_windows)
{
	struct load *l = begin();
	struct load_summary told;

	load_add(l, LOAD_READ, key_of(1, 0), 1, CAP * TOKEN_BUCKET_RATE_UNIT, now_ms);
	CHECK(!load_summarize(l, now_ms + LOAD_WINDOW_MS, &told) && !load_is_idle(l));
	CHECK(!load_summarize(l, now_ms + 2 * LOAD_WINDOW_MS, &told) && load_is_idle(l));
	load_free(l);
}

/* Two clients take turns: a sample at fixed distances would see one of them only. */
static struct bytes in_turns(unsigned i)
{
	return key_of(i % 2 == 0 ? 10 : 190, 0);
}

TEST(requests_that_take_turns_are_all_seen)
{
	struct load *l = begin();
	struct load_summary told;

	requests(l, CAP, 60, in_turns);
	CHECK(load_summarize(l, now_ms, &told));
	CHECK_INT(told.split.advice, MSG_HOT_SPLIT);
	CHECK_INT(told.split.key[0], 191);
	load_free(l);
}

CHECK_MAIN(X(only_a_partition_that_uses_its_cap_is_hot) X(reads_and_writes_have_a_cap_each) X(a_split_halves_the_load_not_the_keys)
           X(one_item_one_key_and_keys_that_grow_cannot_be_split) X(nothing_is_said_of_keys_before_there_are_enough)
           X(a_few_large_requests_do_not_hide_the_others)
           X(a_load_is_over_when_nothing_was_used_for_two_windows) X(requests_that_take_turns_are_all_seen))
