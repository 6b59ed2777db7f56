/* sums: what is equal has equal sums, what is not has not, and the buckets cover the key range. */
#include "data/digest.h"

#include <stdlib.h>
#include <string.h>

#include "check.h"
#include "item/item.h"
#include "data/key.h"
#include "data/tx_lock.h"

#define ITEM(name, text) BYTES_LIT("\1\1" name "\1\1" text)      /* one attribute, S, of one letter */

static struct digest_hasher *h;                    /* of all tests */

static struct bytes key(char c)
{
	static uint8_t k[20];

	memset(k, c, sizeof k);
	k[16] = ITEM_S;
	return (struct bytes){ k, sizeof k };
}

static struct digest_bucket row(char k, struct bytes item, const struct item_head *head)
{
	struct digest_bucket b = { 0 };
	struct buf r = { 0 };

	if (h == NULL)
		h = digest_hasher_new();
	item_head_put(&r, head);
	buf_bytes(&r, item);
	digest_add_row(h, &b, key(k), buf_view(&r), NULL);
	buf_fini(&r);
	return b;
}

TEST(rows_add_up_in_any_order)
{
	struct item_head head = { .time_us = 5, .slot = 1 };
	struct digest_bucket a = row('a', ITEM("x", "1"), &head), b = row('b', ITEM("x", "1"), &head), ab = a, ba = b, aab = a;

	digest_add(&ab, &b);
	digest_add(&ba, &a);
	CHECK(digest_same(&ab, &ba) && ab.items == 2 && ab.rows == 2 && ab.bytes == 4);
	digest_add(&aab, &ab);
	CHECK(!digest_same_items(&aab, &b) && !digest_same_items(&aab, &ab));        /* a twice is not a never */
}

TEST(key_item_and_header_count)
{
	struct item_head head = { .time_us = 5, .slot = 1 }, later = { .time_us = 6, .slot = 1 }, other = { .time_us = 5, .slot = 2 };
	struct digest_bucket a = row('a', ITEM("x", "1"), &head), b;

	b = row('b', ITEM("x", "1"), &head);
	CHECK(!digest_same_items(&a, &b));
	b = row('a', ITEM("x", "2"), &head);
	CHECK(!digest_same_items(&a, &b) && a.bytes == b.bytes);
	b = row('a', ITEM("x", "1"), &later);
	CHECK(digest_same_items(&a, &b) && !digest_same(&a, &b));
	b = row('a', ITEM("x", "1"), &other);
	CHECK(digest_same_items(&a, &b) && !digest_same(&a, &b));
	b = (struct digest_bucket){ 0 };
	digest_add_item(h, &b, key('a'), ITEM("x", "1"));
	CHECK(digest_same_items(&a, &b) && b.rows == 0);
}

TEST(a_key_that_is_only_locked_has_no_item)
{
	struct tx_lock l = { .txid = BYTES_LIT("0123456789abcdef"), .ledger_group = 1, .ledger_key = BYTES_LIT("k"), .timestamp = 3, .kind = TX_LOCK_DELETE };
	struct item_head head = { .time_us = 5, .slot = 1 };
	struct buf lock = { 0 };
	struct digest_bucket b;

	tx_lock_put(&lock, &l);
	head.lock = buf_view(&lock);
	b = row('a', ITEM_EMPTY, &head);
	CHECK(b.items == 0 && b.low == 0 && b.rows == 1 && b.all != 0);
	buf_clear(&lock);
	l.exists = true;
	tx_lock_put(&lock, &l);
	head.lock = buf_view(&lock);
	b = row('a', ITEM("x", "1"), &head);
	CHECK(b.items == 1 && b.rows == 1);
	buf_fini(&lock);
}

/* The archive knows neither, so the sums of items must not. */
TEST(versions_and_tombstones_count_only_between_replicas)
{
	struct item_head head = { .time_us = 5, .slot = 1 };
	struct digest_bucket plain = row('a', ITEM("x", "1"), &head), one, other;

	head.flags = ITEM_HEAD_VERSIONED, head.version_us = 4, head.region = 1;
	one = row('a', ITEM("x", "1"), &head);
	CHECK(digest_same_items(&one, &plain) && !digest_same(&one, &plain));
	head.region = 2;
	other = row('a', ITEM("x", "1"), &head);
	CHECK(!digest_same(&one, &other));
	head.flags |= ITEM_HEAD_TOMBSTONE;
	one = row('a', ITEM_EMPTY, &head);
	head.version_us = 3;
	other = row('a', ITEM_EMPTY, &head);
	CHECK(digest_same_items(&one, &(struct digest_bucket){ 0 }) && one.rows == 1 && !digest_same(&one, &other));
}

TEST(rows_of_indexes_and_system_rows_are_no_items)
{
	uint8_t local[] = { 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, ITEM_S, 'p', 0, 1, KEY_LOCAL | 1, ITEM_S, 'x', 0, 1 };
	struct item_head head = { .time_us = 5, .slot = 1 };
	struct digest_bucket b = row('a', ITEM_EMPTY, &head);
	struct buf r = { 0 };

	b = (struct digest_bucket){ 0 };
	item_head_put(&r, &head);
	buf_bytes(&r, ITEM("x", "1"));
	digest_add_row(h, &b, (struct bytes){ local, sizeof local }, buf_view(&r), NULL);
	digest_add_row(h, &b, BYTES_LIT("\0i"), buf_view(&r), NULL);
	CHECK(b.items == 0 && b.rows == 2);
	buf_fini(&r);
}

static void check_range(struct bytes low, struct bytes high)
{
	struct digest_range r = digest_range(low, high);
	uint8_t first[8], before[8];

	CHECK_INT(digest_bucket_of(r, BYTES_LIT("\0\0")), 0);
	for (unsigned i = 1; i < DIGEST_BUCKETS; i++) {
		struct bytes k = digest_first_key(r, i, first);

		CHECK_INT(digest_bucket_of(r, k), i);
		store_be64(before, load_be64(first) - 1);
		CHECK_INT(digest_bucket_of(r, (struct bytes){ before, 8 }), i - 1);
	}
	if (high.n > 0)
		CHECK_INT(digest_bucket_of(r, high), DIGEST_BUCKETS - 1);
	else
		CHECK_INT(digest_bucket_of(r, BYTES_LIT("\377\377\377\377\377\377\377\377\377")), DIGEST_BUCKETS - 1);
}

TEST(buckets_divide_the_range)
{
	CHECK_INT(digest_first_key(digest_range(BYTES_NONE, BYTES_NONE), 0, NULL).n, 0);
	check_range(BYTES_NONE, BYTES_NONE);
	check_range(BYTES_NONE, BYTES_LIT("\100"));
	check_range(BYTES_LIT("\100"), BYTES_LIT("\125\125"));
	check_range(BYTES_LIT("\300"), BYTES_NONE);
}

CHECK_MAIN(X(rows_add_up_in_any_order) X(key_item_and_header_count) X(a_key_that_is_only_locked_has_no_item)
	X(versions_and_tombstones_count_only_between_replicas) X(rows_of_indexes_and_system_rows_are_no_items) X(buckets_divide_the_range))
