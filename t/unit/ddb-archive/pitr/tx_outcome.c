/* tx_outcome, pitr: items that a transaction holds are restored as it ended, if it had been committed by then. */
#include "t/unit/ddb-archive/archive_bench.h"
#include "base/exit.h"
#include "data/tx_lock.h"

static const uint8_t tx1[TX_LOCK_TXID_N] = { 1 }, tx2[TX_LOCK_TXID_N] = { 2 };

/* An entry that locks an item, {pk: key, v: old}, or none (old = 0); at the commit it gets v = new, or goes. */
static void add_lock(struct buf *list, uint64_t slot, const uint8_t *tx, uint8_t kind, const char *key, uint64_t old, uint64_t new)
{
	struct buf e = { 0 }, k = { 0 }, lock = { 0 };
	struct item_build was, will;

	item_build_init(&was);
	item_build_init(&will);
	item_of(&will, key, new);
	key_of(item_build_view(&will), &k);
	if (old > 0) {
		item_of(&was, key, old);
	} else {
		item_build_item(&was);
		item_build_close(&was);
	}
	tx_lock_put(&lock, &(struct tx_lock){ .txid = { tx, TX_LOCK_TXID_N }, .ledger_group = 1, .ledger_key = BYTES_LIT("k"), .timestamp = 1, .kind = kind,
		.exists = old > 0, .image = kind == TX_LOCK_PUT ? item_build_view(&will) : BYTES_NONE });
	entry_put_write(&e, slot * 1000, 1);
	entry_put_row(&e, &(struct entry_row){ .flags = ENTRY_ROW_PUT | ENTRY_ROW_LOCK, .key = buf_view(&k), .image = item_build_view(&was),
		.lock = buf_view(&lock) });
	buf_lenbytes(list, buf_view(&e));
	item_build_fini(&was);
	item_build_fini(&will);
	buf_fini(&e);
	buf_fini(&k);
	buf_fini(&lock);
}

/* The entry that ends such a lock by a commit. */
static void add_commit(struct buf *list, uint64_t slot, uint64_t commit, const char *key, uint64_t v)
{
	struct buf e = { 0 }, k = { 0 };
	struct item_build b;

	item_build_init(&b);
	item_of(&b, key, v);
	key_of(item_build_view(&b), &k);
	buf_room(&e, ENTRY_WRITE_ROOM);
	e.n = ENTRY_WRITE_ROOM;
	entry_put_row(&e, &(struct entry_row){ .flags = v > 0 ? ENTRY_ROW_PUT : ENTRY_ROW_DELETE, .key = buf_view(&k),
		.image = v > 0 ? item_build_view(&b) : BYTES_NONE });
	buf_lenbytes(list, entry_write_around(&e, slot * 1000, commit, 1));
	item_build_fini(&b);
	buf_fini(&e);
	buf_fini(&k);
}

/* The log of a partition behind an empty snapshot. */
static void archive(uint64_t group, struct buf *list)
{
	bench_group = group;
	put_snapshot(1, 500, NULL, 0);
	put_segment(1, list);
}

static void check_both(uint64_t time, const char *seven, const char *eight)
{
	bench_group = 7;
	CHECK_STR(items_at(time), seven);
	bench_group = 8;
	CHECK_STR(items_at(time), eight);
}

/* Partition 7 has the new images at 4 and 5, and 8 at 6. */
TEST(all_of_a_transaction_is_there_or_nothing)
{
	struct buf list = { 0 };

	bench_open();
	add_entry(&list, 1, "a", 1);
	add_lock(&list, 2, tx1, TX_LOCK_PUT, "a", 1, 9);
	add_lock(&list, 3, tx1, TX_LOCK_PUT, "b", 0, 9);
	add_entry(&list, 4, "a", 9);
	add_entry(&list, 5, "b", 9);
	archive(7, &list);
	add_entry(&list, 1, "c", 1);
	add_lock(&list, 2, tx1, TX_LOCK_DELETE, "c", 1, 0);
	add_lock(&list, 3, tx1, TX_LOCK_PUT, "d", 0, 9);
	add_entry(&list, 4, "e", 4);
	add_entry(&list, 5, "f", 5);
	add_entry(&list, 6, "c", 0);
	add_entry(&list, 7, "d", 9);
	archive(8, &list);
	check_both(3999, "a=1 ", "c=1 ");
	check_both(4000, "b=9 a=9 ", "d=9 e=4 ");
	check_both(5000, "a=9 b=9 ", "d=9 e=4 f=5 ");
	check_both(7000, "a=9 b=9 ", "e=4 f=5 d=9 ");
	check_both(3000, "a=1 ", "c=1 ");
	buf_fini(&list);
	bench_close();
}

TEST(a_cancelled_transaction_changes_nothing)
{
	struct buf list = { 0 };

	bench_open();
	add_entry(&list, 1, "a", 1);
	add_lock(&list, 2, tx1, TX_LOCK_PUT, "a", 1, 9);
	add_entry(&list, 3, "a", 1);
	add_lock(&list, 4, tx2, TX_LOCK_DELETE, "a", 1, 0);
	add_entry(&list, 5, "a", 1);
	archive(7, &list);
	add_entry(&list, 1, "c", 1);
	add_lock(&list, 2, tx1, TX_LOCK_PUT, "c", 1, 9);
	add_lock(&list, 3, tx2, TX_LOCK_PUT, "d", 0, 9);
	archive(8, &list);
	check_both(9000, "a=1 ", "c=1 ");
	buf_fini(&list);
	bench_close();
}

/* What was only checked is as it was, and a commit that changes nothing tells nothing. */
TEST(checked_items_stay_as_they_are)
{
	struct buf list = { 0 };

	bench_open();
	add_entry(&list, 1, "a", 1);
	add_lock(&list, 2, tx1, TX_LOCK_CHECK, "a", 1, 0);
	add_lock(&list, 3, tx1, TX_LOCK_PUT, "b", 0, 9);
	add_entry(&list, 4, "b", 9);
	archive(7, &list);
	add_entry(&list, 1, "c", 1);
	add_lock(&list, 2, tx2, TX_LOCK_PUT, "c", 1, 1);
	add_lock(&list, 3, tx2, TX_LOCK_PUT, "d", 0, 2);
	add_entry(&list, 4, "c", 1);
	archive(8, &list);
	check_both(9000, "a=1 b=9 ", "c=1 ");
	buf_fini(&list);
	bench_close();
}

/* Partition 8 is not archived at all: it may be of another table. */
TEST(the_commit_timestamp_decides_though_the_item_changes_later)
{
	struct buf list = { 0 };

	bench_open();
	add_entry(&list, 1, "a", 1);
	add_lock(&list, 2, tx1, TX_LOCK_DELETE, "a", 1, 0);
	add_lock(&list, 3, tx1, TX_LOCK_PUT, "b", 0, 9);
	add_lock(&list, 4, tx1, TX_LOCK_PUT, "b", 0, 9);    /* prepared again */
	add_entry(&list, 5, "c", 5);
	add_commit(&list, 6, 4500, "a", 0);
	add_commit(&list, 7, 4500, "b", 9);
	add_lock(&list, 8, tx2, TX_LOCK_PUT, "b", 9, 7);
	add_entry(&list, 9, "b", 9);                     /* cancelled */
	archive(7, &list);
	CHECK_STR(items_at(3000), "a=1 ");
	CHECK_STR(items_at(4499), "a=1 ");
	CHECK_STR(items_at(4500), "b=9 ");
	CHECK_STR(items_at(6500), "b=9 c=5 ");
	CHECK_STR(items_at(8000), "c=5 b=9 ");
	buf_fini(&list);
	bench_close();
}

/* The leader of 8 had not heard of the level yet. */
TEST(one_commit_timestamp_decides_for_partitions_that_wrote_none)
{
	struct buf list = { 0 };

	bench_open();
	add_lock(&list, 1, tx1, TX_LOCK_PUT, "a", 0, 9);
	add_commit(&list, 2, 1001, "a", 9);
	archive(7, &list);
	add_lock(&list, 1, tx1, TX_LOCK_PUT, "c", 0, 9);
	add_entry(&list, 2, "c", 9);
	archive(8, &list);
	check_both(1000, "", "");
	check_both(1001, "a=9 ", "c=9 ");
	buf_fini(&list);
	bench_close();
}

TEST(a_time_is_refused_if_the_end_of_its_lock_is_missing)
{
	struct buf list = { 0 };

	bench_open();
	add_lock(&list, 1, tx1, TX_LOCK_PUT, "a", 0, 9);
	add_entry(&list, 2, "b", 2);
	archive(7, &list);
	add_entry(&list, 4, "b", 4);
	put_segment(4, &list);
	CHECK_STR(items_at(999), "");
	CHECK_INT(atoi(items_at(1500) + strlen("exit ")), DDB_EXIT_WINDOW);
	buf_fini(&list);
	bench_close();
}

TEST(a_commit_between_two_times_is_a_change_though_no_entry_is)
{
	struct pitr p;
	struct last_version *changed = last_version_new();
	struct buf list = { 0 }, key = { 0 };
	struct item_build b;

	bench_open();
	add_lock(&list, 1, tx1, TX_LOCK_PUT, "a", 0, 9);
	add_commit(&list, 2, 1500, "a", 9);
	archive(7, &list);
	item_build_init(&b);
	item_of(&b, "a", 9);
	key_of(item_build_view(&b), &key);
	put_definition(BYTES_NONE, NULL);
	CHECK_INT(pitr_table(&bench, TABLE, &p), 0);
	CHECK_INT(pitr_changed(&bench, &p, 0, 1200, 1800, changed), 0);
	CHECK(last_version_of(changed, buf_view(&key)) > 1200);
	last_version_free(changed);
	pitr_fini(&p);
	item_build_fini(&b);
	buf_fini(&key);
	buf_fini(&list);
	bench_close();
}

CHECK_MAIN(X(all_of_a_transaction_is_there_or_nothing) X(a_cancelled_transaction_changes_nothing) X(checked_items_stay_as_they_are)
	   X(the_commit_timestamp_decides_though_the_item_changes_later) X(one_commit_timestamp_decides_for_partitions_that_wrote_none)
	   X(a_time_is_refused_if_the_end_of_its_lock_is_missing) X(a_commit_between_two_times_is_a_change_though_no_entry_is))
