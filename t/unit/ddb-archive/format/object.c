/* object: what is made is opened again; a damaged object is refused, whichever byte it is. */
#include <stdlib.h>

#include "check.h"
#include "cmd/ddb-archive/format/object.h"
#include "base/file.h"
#include "base/mem.h"
#include "data/attr.h"

#define GOLDEN_ZSTD "t/golden/archive-object-v10.bin"

static void make_as(enum object_format format, struct buf *out, struct bytes data)
{
	struct item_build head;

	item_build_init(&head);
	item_build_item(&head);
	attr_put_u64(&head, "Most", UINT64_MAX);
	attr_put_str(&head, "Name", "x");
	item_build_name(&head, BYTES_LIT("Bytes")), item_build_b(&head, BYTES_LIT("\1\2"));
	item_build_close(&head);
	object_make_as(format, &head, data, out);
	item_build_fini(&head);
}

static void check_back(enum object_format format, struct bytes data)
{
	struct buf raw = { 0 }, back = { 0 };
	struct bytes head;

	make_as(format, &raw, data);
	CHECK(object_open(buf_view(&raw), &head, NULL));
	CHECK(attr_number(head, "Most") == UINT64_MAX);
	CHECK_INT(attr_number(head, "Name"), 0);
	CHECK_INT(attr_number(head, "None"), 0);
	CHECK(bytes_is(object_bytes(head, "Name"), "x") && object_bytes(head, "Bytes").n == 2 && object_bytes(head, "Most").n == 0);
	buf_str(&back, "before");
	CHECK(object_open(buf_view(&raw), &head, &back));
	CHECK(back.n == 6 + data.n && (data.n == 0 || memcmp(back.p + 6, data.p, data.n) == 0));
	buf_fini(&raw);
	buf_fini(&back);
}

TEST(an_object_comes_back)
{
	size_t n = OBJECT_DATA_BYTES_MAX;
	uint8_t *p = mem_new(n);

	for (size_t i = 0; i < n; i++)
		p[i] = (uint8_t)((i * 2654435761u) >> 24);
	for (enum object_format f = OBJECT_ZLIB; f <= OBJECT_ZSTD; f++) {
		check_back(f, BYTES_NONE);
		check_back(f, BYTES_LIT("x"));
		check_back(f, (struct bytes){ p, 100000 });
		check_back(f, (struct bytes){ p, n });
	}
	free(p);
}

TEST(damage_is_noticed_at_every_byte)
{
	struct buf raw = { 0 }, back = { 0 };
	struct bytes head;

	make_as(OBJECT_ZLIB, &raw, BYTES_LIT("some data, some data, some data"));
	for (size_t n = 0; n < raw.n; n++)
		CHECK(!object_open((struct bytes){ raw.p, n }, &head, &back));
	for (size_t i = 0; i < raw.n; i++)
		for (unsigned bit = 0; bit < 8; bit++) {
			raw.p[i] ^= (uint8_t)(1u << bit);
			CHECK(!object_open(buf_view(&raw), &head, NULL));
			raw.p[i] ^= (uint8_t)(1u << bit);
		}
	CHECK_INT(back.n, 0);
	buf_u8(&raw, 0);
	CHECK(!object_open(buf_view(&raw), &head, &back));
	buf_fini(&raw);
	buf_fini(&back);
}

TEST(a_string_that_is_not_utf8_is_mended_but_damage_is_not)
{
	struct buf raw = { 0 };
	struct item_build b;
	struct bytes head;

	item_build_init(&b);
	item_build_item(&b);
	item_build_name(&b, BYTES_LIT("Bytes")), item_build_b(&b, BYTES_LIT("\xff"));
	attr_put_str(&b, "Why", "Gr\xf6sse \xc3\xa9\xe2\x82");
	item_build_close(&b);
	object_make(&b, BYTES_NONE, &raw);
	CHECK(object_is_whole(buf_view(&raw)) && !object_open(buf_view(&raw), &head, NULL));
	raw.p[raw.n - 1] ^= 1;
	object_sanitize_text(&raw);
	CHECK(!object_is_whole(buf_view(&raw)));
	raw.p[raw.n - 1] ^= 1;
	object_sanitize_text(&raw);
	CHECK(object_open(buf_view(&raw), &head, NULL));
	CHECK(bytes_is(object_bytes(head, "Why"), "Gr?sse \xc3\xa9??") && bytes_is(object_bytes(head, "Bytes"), "\xff"));
	item_build_fini(&b);
	buf_fini(&raw);
}

TEST(the_golden_object_with_zstd_is_read)
{
	struct buf raw = { 0 }, data = { 0 };
	struct bytes head;

	CHECK_INT(file_read(GOLDEN_ZSTD, &raw), 0);
	CHECK(object_peek(buf_view(&raw), &head) && object_open(buf_view(&raw), &head, &data));
	CHECK(bytes_is(buf_view(&data), "some data, some data, some data, some data"));
	buf_fini(&raw);
	buf_fini(&data);
}

/* Every writer stores a table's definition, and fails if it finds other bytes. */
TEST(an_object_without_data_has_the_bytes_of_earlier_versions)
{
	for (enum object_format f = OBJECT_ZLIB; f <= OBJECT_ZSTD; f++) {
		struct buf raw = { 0 };

		make_as(f, &raw, BYTES_NONE);
		CHECK(bytes_starts(buf_view(&raw), BYTES_LIT("ddb archive 1\n")));
		CHECK(memcmp(raw.p + raw.n - OBJECT_SUM_BYTES - 11, "\x78\x5e\1\0\0\xff\xff\0\0\0\1", 11) == 0);
		buf_fini(&raw);
	}
}

CHECK_MAIN(X(the_golden_object_with_zstd_is_read) X(an_object_without_data_has_the_bytes_of_earlier_versions)
           X(a_string_that_is_not_utf8_is_mended_but_damage_is_not) X(an_object_comes_back) X(damage_is_noticed_at_every_byte))
