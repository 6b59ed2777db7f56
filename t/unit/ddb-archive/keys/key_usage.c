/* key_usage: the file with the last count, and when a count is settled. */
#include "cmd/ddb-archive/keys/key_usage.h"

#include "base/file.h"
#include "base/mem.h"
#include "check.h"

#define GOLDEN "t/golden/archive-key-usage-v9.bin"
#define KEY 0xfedcba9876543210u
#define CHANGED_US 1800000000000000u

static void put_example(struct buf *raw)
{
	struct key_usage u = { .began = CHANGED_US + 5, .key = KEY, .changed_ns = CHANGED_US * 1000 + 1 };

	key_tally_add(&u.tally, KEY, 0);
	key_tally_add(&u.tally, KEYRING_NONE, 1ull << 40);
	key_usage_put(raw, &u);
	key_usage_fini(&u);
}

/* Another version of the compressor may write other bytes, so the golden file is only read. */
TEST(the_golden_count_and_a_new_one_are_read)
{
	struct buf raw[2] = { { 0 } };

	put_example(&raw[0]);
	CHECK_INT(file_read(GOLDEN, &raw[1]), 0);
	for (size_t i = 0; i < ARRAY_LEN(raw); i++) {
		struct key_usage u;

		CHECK(key_usage_get(buf_view(&raw[i]), &u));
		CHECK(u.began == CHANGED_US + 5 && u.key == KEY && u.changed_ns == CHANGED_US * 1000 + 1);
		CHECK(u.tally.n == 2 && key_tally_has(&u.tally, KEY));
		CHECK(key_tally_bytes(&u.tally, KEYRING_NONE) == 1ull << 40);
		key_usage_fini(&u);
		buf_fini(&raw[i]);
	}
}

TEST(a_file_that_is_cut_short_is_no_count)
{
	struct buf raw = { 0 };
	struct key_usage u;

	put_example(&raw);
	for (size_t n = 0; n < raw.n; n++)
		CHECK(!key_usage_get((struct bytes){ raw.p, n }, &u) && u.tally.n == 0);
	buf_fini(&raw);
}

static bool is_settled_after(int64_t ms)
{
	return key_usage_is_settled(
		&(struct key_usage){ .began = CHANGED_US + (uint64_t)(ms * 1000), .changed_ns = CHANGED_US * 1000 });
}

TEST(a_count_is_settled_only_well_after_the_keys_have_changed)
{
	CHECK(!is_settled_after(-3600000));
	CHECK(!is_settled_after(KEY_USAGE_SETTLE_MS - 1));
	CHECK(is_settled_after(KEY_USAGE_SETTLE_MS));
}

CHECK_MAIN(X(the_golden_count_and_a_new_one_are_read) X(a_file_that_is_cut_short_is_no_count)
	X(a_count_is_settled_only_well_after_the_keys_have_changed))
