/* empty_ranges: a range never has the key of a row, and the number of ranges is bounded. */
#include "cmd/ddb-node/store/empty_ranges.h"

#include "base/prng.h"
#include "check.h"

static struct empty_ranges e;

static const char *text_of(const struct empty_range *r)
{
	static char text[64];
	char *p = text;

	for (size_t i = 0; i < r->low.n; i++)
		*p++ = r->low.p[i] == 0 ? '+' : (char)r->low.p[i];
	*p++ = '-';
	for (size_t i = 0; i < r->high.n; i++)
		*p++ = r->high.p[i] == 0 ? '+' : (char)r->high.p[i];
	*p = '\0';
	return text;
}

static const char *add(uint32_t space, const char *first, const char *last)
{
	empty_ranges_add(&e, space, bytes_str(first), bytes_str(last));
	return text_of(empty_ranges_find(&e, space, bytes_str(first)));
}

/* A key for each letter; a capital one is deleted. */
static void fill(uint32_t space, const char *letters)
{
	struct store_row rows[26];
	uint8_t keys[26];
	size_t n = strlen(letters);

	for (size_t i = 0; i < n; i++) {
		keys[i] = (uint8_t)(letters[i] | 0x20);
		rows[i] = (struct store_row){ .key = { keys + i, 1 }, .row = { keys + i, keys[i] == (uint8_t)letters[i] } };
	}
	empty_ranges_fill(&e, space, rows, n);
}

static const char *all(void)
{
	static char text[256];

	text[0] = '\0';
	for (size_t i = 0; i < e.n; i++)
		sprintf(text + strlen(text), "%s%u:%s", i > 0 ? " " : "", e.sorted[i]->space, text_of(e.sorted[i]));
	return text;
}

TEST(ranges_that_overlap_or_touch_become_one)
{
	empty_ranges_init(&e);
	CHECK_STR(add(1, "c", "e"), "c-e+");
	CHECK_STR(add(1, "k", "m"), "k-m+");
	CHECK_STR(add(2, "d", "l"), "d-l+");
	CHECK_STR(add(1, "d", "d"), "c-e+");
	CHECK_STR(add(1, "p", "q"), "p-q+");
	CHECK_STR(add(1, "a", "k"), "a-m+");
	CHECK_STR(all(), "1:a-m+ 1:p-q+ 2:d-l+");
	fill(1, "f");
	CHECK_STR(add(1, "f", "f"), "a-m+");
	empty_ranges_fini(&e);
}

TEST(rows_cut_ranges_and_tombstones_do_not)
{
	empty_ranges_init(&e);
	add(1, "c", "m");
	add(1, "p", "t");
	add(2, "a", "z");
	fill(1, "aDEnoQz");
	CHECK_STR(all(), "1:c-m+ 1:p-t+ 2:a-z+");
	fill(1, "efhp");
	CHECK_STR(all(), "1:c-e 1:h+-m+ 1:p+-t+ 2:a-z+");
	CHECK(empty_ranges_find(&e, 1, BYTES_LIT("e")) == NULL && empty_ranges_find(&e, 3, BYTES_LIT("d")) == NULL);
	fill(2, "az");
	fill(1, "m");
	CHECK_STR(all(), "1:c-e 1:h+-m 1:p+-t+");
	empty_ranges_fini(&e);
}

TEST(the_least_recently_used_range_makes_room)
{
	static uint8_t long_key[4096];

	empty_ranges_init(&e);
	for (uint32_t space = 1; space <= 2 * EMPTY_RANGES_MAX; space++) {
		add(space, "a", "z");
		CHECK_STR(add(1, "b", "c"), "a-z+");
	}
	CHECK_INT(e.n, EMPTY_RANGES_MAX);
	fill(1, "m");
	CHECK_INT(e.n, EMPTY_RANGES_MAX);
	CHECK_STR(add(2, "b", "c"), "b-c+");
	for (uint32_t space = 1; space <= 1000; space++)
		empty_ranges_add(&e, space, (struct bytes){ long_key, sizeof long_key }, (struct bytes){ long_key, sizeof long_key });
	CHECK(e.bytes <= EMPTY_RANGES_BYTES_MAX && e.n > 100 && e.n < 200);
	empty_ranges_fini(&e);
	CHECK_INT(e.bytes, 0);
}

TEST(no_range_has_the_key_of_a_row)
{
	uint64_t dice = prng_seed(1);
	bool there[3][26] = { { false } };

	empty_ranges_init(&e);
	for (unsigned round = 0; round < CHECK_ROUNDS(50000); round++) {
		uint32_t space = (uint32_t)(prng_roll(&dice) % 3);
		uint8_t first = (uint8_t)('a' + prng_roll(&dice) % 26), last = first;
		char letters[27] = "", *p = letters;

		for (unsigned i = 0; i < 26; i++)
			if (prng_roll(&dice) % 10 == 0) {
				there[space][i] = prng_roll(&dice) % 5 == 0;
				*p++ = (char)((there[space][i] ? 'a' : 'A') + i);
			}
		fill(space, letters);
		while (last < 'z' && !there[space][last + 1 - 'a'] && prng_roll(&dice) % 8 > 0)
			last++;
		if (!there[space][first - 'a']) {
			const struct empty_range *r;

			empty_ranges_add(&e, space, (struct bytes){ &first, 1 }, (struct bytes){ &last, 1 });
			r = empty_ranges_find(&e, space, (struct bytes){ &first, 1 });
			CHECK(r->space == space && bytes_cmp(buf_view(&r->low), (struct bytes){ &first, 1 }) <= 0 &&
			      bytes_cmp(buf_view(&r->high), (struct bytes){ &last, 1 }) > 0);
		}
		for (size_t i = 0; i < e.n; i++) {
			const struct empty_range *r = e.sorted[i], *before = i > 0 ? e.sorted[i - 1] : NULL;

			CHECK(bytes_cmp(buf_view(&r->low), buf_view(&r->high)) < 0);
			CHECK(before == NULL || before->space < r->space || bytes_cmp(buf_view(&before->high), buf_view(&r->low)) < 0);
			for (unsigned k = r->low.p[0] + r->low.n - 1u; k < r->high.p[0] + r->high.n - 1u; k++)
				CHECK(!there[r->space][k - 'a']);
		}
	}
	empty_ranges_fini(&e);
}

CHECK_MAIN(X(ranges_that_overlap_or_touch_become_one) X(rows_cut_ranges_and_tombstones_do_not) X(the_least_recently_used_range_makes_room)
	X(no_range_has_the_key_of_a_row))
