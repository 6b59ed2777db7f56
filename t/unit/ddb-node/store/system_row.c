/* own: the keys of what a group notes for itself.  Format: t/golden/system_row-v1.txt, ddb-stream(5) */
#include "cmd/ddb-node/store/system_row.h"

#include "check.h"
#include "golden.h"
#include "proto/msg.h"

static const uint64_t numbers[] = { 0, 1, 255, 256, UINT32_MAX, (uint64_t)UINT32_MAX + 1, UINT64_MAX };

#define COUNT(a) (sizeof(a) / sizeof *(a))

static bool is(struct system_key k, enum system_row_kind kind, uint64_t of)
{
	uint64_t got = 99;

	return system_row_is(system_row_view(&k)) && key_is_system(system_row_view(&k)) && system_row_kind(system_row_view(&k), &got) == kind && got == of;
}

TEST(keys_say_what_they_are)
{
	CHECK(is(system_row_indexes(), SYSTEM_ROW_INDEXES, 0));
	CHECK(is(system_row_horizon(), SYSTEM_ROW_HORIZON, 0));
	for (size_t i = 0; i < COUNT(numbers); i++) {
		CHECK(is(system_row_outbox(numbers[i]), SYSTEM_ROW_OUTBOX, numbers[i]));
		CHECK(is(system_row_source(numbers[i]), SYSTEM_ROW_SOURCE, numbers[i]));
		CHECK(is(system_row_split(numbers[i]), SYSTEM_ROW_SPLIT, numbers[i]));
		CHECK(is(system_row_parent(numbers[i]), SYSTEM_ROW_PARENT, numbers[i]));
		CHECK(is(system_row_backfill((uint32_t)numbers[i]), SYSTEM_ROW_BACKFILL, (uint32_t)numbers[i]));
	}
}

TEST(keys_are_in_order_of_their_numbers)
{
	for (size_t i = 1; i < COUNT(numbers); i++) {
		struct system_key a = system_row_outbox(numbers[i - 1]), b = system_row_outbox(numbers[i]);
		struct system_key c = system_row_source(numbers[i - 1]), d = system_row_source(numbers[i]);

		CHECK(bytes_cmp(system_row_view(&a), system_row_view(&b)) < 0);
		CHECK(bytes_cmp(system_row_view(&c), system_row_view(&d)) < 0);
		CHECK(bytes_cmp(system_row_view(&d), system_row_view(&a)) < 0);
	}
}

TEST(other_keys_are_none)
{
	static const struct bytes other[] = {
		BYTES_LIT(""), BYTES_LIT("\0"), BYTES_LIT("\0x"), BYTES_LIT("\0I"), BYTES_LIT("\1i"), BYTES_LIT("\0i\0"), BYTES_LIT("\0o"),
		BYTES_LIT("\0f12345678"), BYTES_LIT("\0o1234"), BYTES_LIT("\0c1234567"), BYTES_LIT("\0c123456789"),
	};
	uint8_t item[64] = { 0, SYSTEM_ROW_OUTBOX };
	uint64_t of;

	for (size_t i = 0; i < COUNT(other); i++)
		CHECK_INT(system_row_kind(other[i], &of), SYSTEM_ROW_NONE);
	/* The hash of an item may begin like one. */
	for (size_t n = KEY_HASH_N + 1; n < sizeof item; n++) {
		CHECK_INT(system_row_kind((struct bytes){ item, n }, &of), SYSTEM_ROW_NONE);
		CHECK(!system_row_is((struct bytes){ item, n }));
	}
}

TEST(golden)
{
	struct system_key indexes = system_row_indexes(), outbox = system_row_outbox(UINT64_C(0x0102030405060708)), fill = system_row_backfill(0x01020304),
		       source = system_row_source(UINT64_C(0x1112131415161718)),
		       parent = system_row_parent(5), split = system_row_split(UINT64_C(0x0102030405060708));
	struct buf text = { 0 }, moves = { 0 }, row = { 0 };
	uint8_t time[8];

	golden_line(&text, "indexes", system_row_view(&indexes));
	golden_line(&text, "outbox", system_row_view(&outbox));
	golden_line(&text, "fill", system_row_view(&fill));
	golden_line(&text, "source", system_row_view(&source));
	golden_line(&text, "parent", system_row_view(&parent));
	golden_line(&text, "split", system_row_view(&split));
	MSG_LIST_PUT(&moves, index_move, (&(struct msg_index_move){ 3, BYTES_LIT("old"), BYTES_LIT("new") }), MSG_VERSION);
	MSG_LIST_PUT(&moves, index_move, (&(struct msg_index_move){ 4, BYTES_NONE, BYTES_LIT("key") }), MSG_VERSION);
	MSG_LIST_PUT(&row, index_change, (&(struct msg_index_change){ BYTES_LIT("item"), buf_view(&moves) }), MSG_VERSION);
	buf_clear(&moves);
	MSG_LIST_PUT(&moves, index_move, (&(struct msg_index_move){ 3, BYTES_LIT("gone"), BYTES_NONE }), MSG_VERSION);
	MSG_LIST_PUT(&row, index_change, (&(struct msg_index_change){ BYTES_NONE, buf_view(&moves) }), MSG_VERSION);
	golden_line(&text, "outbox-row", buf_view(&row));
	store_u64(time, UINT64_C(0x0102030405060708));
	golden_line(&text, "parent-row", (struct bytes){ time, sizeof time });
	CHECK(system_row_parent_time((struct bytes){ time, sizeof time }) == UINT64_C(0x0102030405060708));
	CHECK(golden_same("t/golden/system_row-v1.txt", &text));
	buf_fini(&text);
	buf_fini(&moves);
	buf_fini(&row);
}

/* As it was written by 6ad2515, which split nothing before the indexes had everything. */
TEST(a_parent_without_a_time_is_done)
{
	CHECK(system_row_parent_time(BYTES_LIT("\1")) == 0);
}

CHECK_MAIN(X(keys_say_what_they_are) X(keys_are_in_order_of_their_numbers) X(other_keys_are_none) X(golden) X(a_parent_without_a_time_is_done))
