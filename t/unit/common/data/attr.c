/* Covers: common/data/attr.c */
#include "data/attr.h"

#include <stdlib.h>

#include "check.h"

TEST(what_is_put_is_read_back)
{
	struct item_build b;
	struct bytes item, s;
	struct value v;
	uint64_t n;

	item_build_init(&b);
	item_build_item(&b);
	attr_put_s(&b, "s", BYTES_LIT("x"));
	attr_put_str(&b, "str", "y");
	attr_put_u64(&b, "n", 12);
	attr_put_bool(&b, "yes", true);
	attr_put_null(&b, "none");
	attr_put_open(&b, "list", ITEM_L);
	item_build_close(&b);
	CHECK(item_build_close(&b) && item_build_ok(&b));
	item = bytes_copy(item_build_view(&b));
	CHECK(attr_s(item, "s", &s) && bytes_is(s, "x"));
	CHECK(attr_s(item, "str", &s) && bytes_is(s, "y"));
	CHECK(attr_list(item, "list", &s) && !attr_list(item, "s", &s));
	CHECK(attr_number(item, "n") == 12 && attr_number(item, "s") == 0 && attr_number(BYTES_NONE, "n") == 0);
	CHECK(bytes_is(attr_string(item, "s"), "x") && attr_string(item, "n").n == 0 && attr_string(BYTES_NONE, "s").n == 0);
	CHECK(bytes_eq(attr_map(item, "s"), ITEM_EMPTY));
	CHECK(item_get(item, BYTES_LIT("yes"), &v) && v.tag == ITEM_TRUE);
	CHECK(item_get(item, BYTES_LIT("none"), &v) && v.tag == ITEM_NULL);
	CHECK(item_get(item, BYTES_LIT("n"), &v));

	item_build_reset(&b);
	item_build_item(&b);
	attr_put_raw(&b, "copy", v.raw);
	CHECK(item_build_close(&b) && item_build_ok(&b));
	CHECK(attr_u64(item_build_view(&b), "copy", 12, &n) && n == 12);
	CHECK(!attr_u64(item_build_view(&b), "copy", 11, &n));
	free((void *)item.p);
	item_build_fini(&b);
}

CHECK_MAIN(X(what_is_put_is_read_back))
