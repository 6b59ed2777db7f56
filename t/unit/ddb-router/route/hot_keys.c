/* cmd/ddb-router/route/hot_keys.c: hot keys among many others, on a virtual clock. */
#include "cmd/ddb-router/route/hot_keys.h"

#include "check.h"
#include "base/prng.h"

static uint64_t now_ms;

static void request(struct hot_keys *h, unsigned key, bool write)
{
	char text[16];

	snprintf(text, sizeof text, "key-%u", key);
	hot_keys_add(h, 1, key % 4 + 10, bytes_str(text), write, now_ms);
}

/* The rate of a key, or of a partition if key is NULL, in thousandths; 0: it has none. */
static struct msg_hot rate(struct hot_keys *h, const char *key, uint64_t group)
{
	struct buf keys = { 0 }, groups = { 0 };
	struct msg_hot m, found = { 0 };
	struct bytes list, part;

	hot_keys_print(h, 1, now_ms, &keys, &groups);
	list = buf_view(key != NULL ? &keys : &groups);
	while (msg_list_next(&list, &part)) {
		CHECK(msg_get_hot(part, &m, MSG_VERSION));
		if (key != NULL ? bytes_is(m.key, key) : m.group == group)
			found = m;
	}
	found.key = BYTES_NONE;
	buf_fini(&keys);
	buf_fini(&groups);
	return found;
}

static bool near(uint64_t v, uint64_t wanted)
{
	return v * 10 > wanted * 9 && v * 10 < wanted * 11;
}

/* 1,000 requests a second: two of ten for one key, and the others for 100,000 keys. */
TEST(finds_a_hot_key_among_many)
{
	struct hot_keys *h = hot_keys_new();
	uint64_t dice = prng_seed(1);

	for (; now_ms < 60000; now_ms++)
		request(h, prng_below(&dice, 10) < 2 ? 7 : 100 + (unsigned)prng_below(&dice, 100000), now_ms % 4 == 0);
	CHECK(near(rate(h, "key-7", 0).reads, 150000) && near(rate(h, "key-7", 0).writes, 50000));
	CHECK_INT(rate(h, "key-7", 0).group, 13);
	CHECK(near(rate(h, NULL, 10).reads + rate(h, NULL, 10).writes, 200000));
	CHECK(near(rate(h, NULL, 13).reads + rate(h, NULL, 13).writes, 400000));
	hot_keys_free(h);
}

TEST(forgets_what_has_cooled_down)
{
	struct hot_keys *h = hot_keys_new();

	for (unsigned i = 0; i < 1000; i++, now_ms++)
		request(h, 1, false);
	CHECK(rate(h, "key-1", 0).reads > 0);
	now_ms += 10 * HOT_KEYS_HALF_MS;
	CHECK(rate(h, "key-1", 0).reads < 1000);
	now_ms += 10 * HOT_KEYS_HALF_MS;
	CHECK_INT(rate(h, "key-1", 0).reads, 0);
	CHECK_INT(rate(h, NULL, 11).reads, 0);
	hot_keys_free(h);
}

TEST(ranges_count_for_partitions_only)
{
	struct hot_keys *h = hot_keys_new();

	hot_keys_add(h, 1, 10, BYTES_NONE, false, now_ms);
	CHECK(rate(h, NULL, 10).reads > 0);
	CHECK_INT(rate(h, "", 0).reads, 0);
	hot_keys_free(h);
}

TEST(a_hot_table_gets_and_keeps_counters_among_thousands)
{
	struct hot_keys *h = hot_keys_new();
	struct msg_hot_table m;
	size_t counted = 0;

	for (uint64_t t = 2; t <= 6000; t++) {
		hot_keys_add(h, t, 10, BYTES_LIT("k"), true, now_ms);
		for (unsigned i = 0; t == 3000 && i < 50; i++)
			hot_keys_add(h, 1, 10, BYTES_LIT("k"), true, now_ms);
	}
	CHECK(hot_keys_peak(h, 1, now_ms, &m) && m.key == 50 * 1000000 / HOT_KEYS_HALF_MS);
	for (uint64_t t = 1; t <= 6000; t++)
		counted += hot_keys_peak(h, t, now_ms, &m);
	CHECK_INT(counted, HOT_KEYS_TABLES);
	hot_keys_add(NULL, 1, 10, BYTES_LIT("k"), true, now_ms);
	hot_keys_free(h);
}

CHECK_MAIN(X(finds_a_hot_key_among_many) X(forgets_what_has_cooled_down) X(ranges_count_for_partitions_only)
X(a_hot_table_gets_and_keeps_counters_among_thousands))
