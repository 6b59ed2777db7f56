/* ttl_ranges: every item that has expired lies in a range that is due, and few others do. */
#include "cmd/ddb-node/service/ttl_ranges.h"

#include "base/prng.h"
#include "check.h"

#define KEYS 2000

static struct ttl_ranges r;
static uint64_t end_s[KEYS];

struct key {
	uint8_t p[8];
};

static struct bytes key_of(struct key *k, uint64_t i)
{
	store_be64(k->p, i);
	return (struct bytes){ k->p, sizeof k->p };
}

/* As ttl.c reads, in slices of 10 keys.  Returns the number of keys read. */
static unsigned pass(uint64_t now_s)
{
	struct key at, low, high;
	struct ttl_span span;
	unsigned read = 0;

	for (struct bytes from = BYTES_NONE; ttl_ranges_due(&r, from, now_s, &span); from = key_of(&at, load_be64(high.p))) {
		uint64_t i = span.low.n > 0 ? load_be64(span.low.p) : 0, end = span.high.n > 0 ? load_be64(span.high.p) : KEYS;
		struct ttl_range kept = { i > 0 ? key_of(&low, i) : BYTES_NONE, TTL_NEVER, 0 };

		for (end = end < i + 10 ? end : i + 10; i < end; i++, read++) {
			if (end_s[i] <= now_s)
				end_s[i] = TTL_NEVER;
			kept.weight += end_s[i] != TTL_NEVER;
			kept.earliest_s = end_s[i] < kept.earliest_s ? end_s[i] : kept.earliest_s;
		}
		ttl_ranges_note(&r, &kept, i < KEYS ? key_of(&high, i) : BYTES_NONE, 40);
		if (i == KEYS)
			break;
	}
	return read;
}

static void start(void)
{
	ttl_ranges_init(&r);
	for (unsigned i = 0; i < KEYS; i++)
		end_s[i] = 1000 + i;
	CHECK_INT(pass(1), KEYS);
}

TEST(a_pass_reads_only_the_ranges_that_are_due)
{
	struct key k;

	start();
	CHECK_INT(r.n, KEYS / 40);
	CHECK_INT(ttl_ranges_earliest_s(&r), 1000);
	CHECK_INT(pass(999), 0);
	CHECK_INT(pass(1000), 40);
	CHECK_INT(ttl_ranges_earliest_s(&r), 1001);
	ttl_ranges_lower(&r, key_of(&k, 777), end_s[777] = 5);
	CHECK_INT(pass(1000), 40);
	CHECK(end_s[777] == TTL_NEVER);
	CHECK_INT(pass(5000), KEYS);
	CHECK(r.n == 1 && ttl_ranges_earliest_s(&r) == TTL_NEVER);
	ttl_ranges_fini(&r);
	ttl_ranges_fini(&r);
}

TEST(no_expired_item_is_left_out)
{
	uint64_t dice = prng_seed(1);
	struct key k;

	start();
	for (uint64_t now_s = 900; now_s < 900 + CHECK_ROUNDS(5000); now_s++) {
		for (unsigned writes = prng_roll(&dice) % 4; writes > 0; writes--) {
			uint64_t i = prng_roll(&dice) % KEYS;

			ttl_ranges_lower(&r, key_of(&k, i), end_s[i] = now_s - 5 + prng_roll(&dice) % 3000);
		}
		pass(now_s);
		for (unsigned i = 0; i < KEYS; i++)
			CHECK(end_s[i] > now_s);
		CHECK(ttl_ranges_earliest_s(&r) > now_s && r.n <= KEYS / 10);
	}
	ttl_ranges_fini(&r);
}

TEST(the_number_of_ranges_is_bounded)
{
	struct key low, high;

	ttl_ranges_init(&r);
	for (uint64_t i = 0; i < 2 * TTL_RANGES_MAX; i++)
		ttl_ranges_note(&r, &(struct ttl_range){ i > 0 ? key_of(&low, i) : BYTES_NONE, 100000 - i, 1 }, key_of(&high, i + 1), 1);
	CHECK_INT(r.n, TTL_RANGES_MAX);
	CHECK_INT(r.v[r.n - 2].earliest_s, 100000 - (2 * TTL_RANGES_MAX - 1));
	ttl_ranges_fini(&r);
}

CHECK_MAIN(X(a_pass_reads_only_the_ranges_that_are_due) X(no_expired_item_is_left_out) X(the_number_of_ranges_is_bounded))
