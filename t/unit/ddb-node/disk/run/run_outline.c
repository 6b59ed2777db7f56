/* run_outline: no key of a run lies in a range of its outline. */
#include "cmd/ddb-node/disk/run/run_outline.h"

#include "base/mem.h"
#include "check.h"
#include "cmd/ddb-node/disk/run/run.h"
#include "golden.h"

static struct holes *all_but_outline(const struct bytes *keys, size_t n, struct buf *text)
{
	struct run_outline o = { .last_n = 0 };
	struct holes *lost = NULL;

	for (size_t i = 0; i < n; i++)
		run_outline_add(&o, keys[i], keys[i].p[RUN_SPACE_BYTES] == 0);
	holes_add(&lost, (struct hole){ 0 });
	run_outline_narrow(buf_view(&o.ranges), &lost);
	if (text != NULL)
		golden_line(text, "outline", buf_view(&o.ranges));
	buf_fini(&o.ranges);
	return lost;
}

TEST(keys_of_any_length_and_with_extreme_bytes_stay_outside)
{
	static const uint8_t fill[] = { 0, 1, 0xfe, 0xff };
	uint8_t raw[2][16] = { { 0 } };

	for (unsigned pair = 0; pair < 192 * 192; pair++) {
		struct bytes keys[2];
		struct holes *lost;

		for (unsigned i = 0, k = pair; i < 2; i++, k /= 192) {
			raw[i][3] = fill[k % 4];
			memset(raw[i] + RUN_SPACE_BYTES, fill[k / 4 % 4], 12);
			keys[i] = (struct bytes){ raw[i], RUN_SPACE_BYTES + 1 + k / 16 % 12 };
		}
		if (bytes_cmp(keys[0], keys[1]) >= 0)
			continue;
		lost = all_but_outline(keys, 2, NULL);
		CHECK(holes_have(lost, keys[0]) && holes_have(lost, keys[1]));
		holes_drop(lost);
	}
}

TEST(other_spaces_other_system_rows_and_distant_items_are_inside)
{
	const struct bytes keys[] = { BYTES_LIT("\0\0\0\1\0g"), BYTES_LIT("\0\0\0\1\0o12345678"), BYTES_LIT("\0\0\0\1hash of an item"),
		                      BYTES_LIT("\0\0\0\1hash of the next"), BYTES_LIT("\0\0\0\3hash of a third") };
	struct buf text = { 0 };
	struct holes *lost = all_but_outline(keys, ARRAY_LEN(keys), &text);

	CHECK(!holes_have(lost, BYTES_LIT("\0\0\0\1\0i")));
	CHECK(!holes_have(lost, BYTES_LIT("\0\0\0\1other hash")));
	CHECK(!holes_have(lost, BYTES_LIT("\0\0\0\2hash of an item")));
	CHECK(golden_same("t/golden/store-outline.txt", &text));
	holes_drop(lost);
	buf_fini(&text);
}

CHECK_MAIN(X(keys_of_any_length_and_with_extreme_bytes_stay_outside) X(other_spaces_other_system_rows_and_distant_items_are_inside))
