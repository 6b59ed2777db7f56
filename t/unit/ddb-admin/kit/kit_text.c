/* kit_text: the golden kit.  t/1762-kit.bats has malformed lines. */
#include "cmd/ddb-admin/kit/kit_text.h"

#include "base/file.h"
#include "check.h"

#define GOLDEN "t/golden/kit-v1.txt"

/* Another fingerprint would make every saved kit stale after an upgrade. */
TEST(version_1_keeps_its_text_and_its_fingerprint)
{
	struct buf text = { 0 }, again = { 0 }, why = { 0 };
	char fingerprint[KIT_FINGERPRINT_BYTES + 1];
	struct kit k = { 0 };

	CHECK(file_read(GOLDEN, &text) == 0 && kit_text_parse(buf_view(&text), &k, &why));
	CHECK(bytes_is(kit_text_line(&k, KIT_BUCKET_SECRET), "example/secret"));
	kit_text_print(&k, &again);
	CHECK(bytes_eq(buf_view(&text), buf_view(&again)));
	kit_text_fingerprint(&k, fingerprint);
	CHECK(strcmp(fingerprint, "d823fe29eb18eb83") == 0);
	kit_text_fini(&k);
	buf_fini(&text);
	buf_fini(&again);
}

TEST(a_kit_that_is_cut_anywhere_is_refused)
{
	struct buf text = { 0 }, why = { 0 };

	CHECK(file_read(GOLDEN, &text) == 0);
	for (size_t n = 0; n + 1 < text.n; n++) {
		struct kit k = { 0 };

		CHECK(!kit_text_parse((struct bytes){ text.p, n }, &k, &why));
		kit_text_fini(&k);
	}
	buf_fini(&text);
	buf_fini(&why);
}

CHECK_MAIN(X(version_1_keeps_its_text_and_its_fingerprint) X(a_kit_that_is_cut_anywhere_is_refused))
