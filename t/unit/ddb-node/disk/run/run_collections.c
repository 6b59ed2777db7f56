/* run, store_runs: the rows of one partition key are found without asking the runs that have none of them. */
#include <sqlite3.h>
#include <stdlib.h>
#include <unistd.h>

#include "cmd/ddb-node/disk/run/run.h"
#include "data/key.h"
#include "t/unit/ddb-node/disk/lsm/store_bench.h"

#define COLLECTIONS 300u                         /* in the run: those with an odd number have one row, without a sort key */
#define ABSENT 1000u
#define SPACE 5u

static struct value text(char out[16], unsigned n)
{
	size_t len = (size_t)snprintf(out, 16, "%u", n);

	return (struct value){ .tag = ITEM_S, .body = { (const void *)out, len } };
}

/* sort < 0: only the partition key */
static void key_put(struct buf *out, struct key_hasher *h, unsigned partition, int sort)
{
	char a[16], b[16];

	buf_clear(out);
	key_begin(out, h, text(a, partition));
	if (sort >= 0)
		key_add(out, text(b, (unsigned)sort));
}

static int by_bytes(const void *a, const void *b)
{
	return bytes_cmp(*(const struct bytes *)a, *(const struct bytes *)b);
}

static void write_run(const char *path, struct key_hasher *h)
{
	struct run_writer *w = run_create(path, 9, 1 << 16, 50);
	struct bytes key[3 * COLLECTIONS];
	struct buf one = { 0 }, whole = { 0 };
	size_t n = 0;

	for (unsigned i = 0; i < COLLECTIONS; i++)
		for (int sort = i % 2 == 1 ? -1 : 0; sort < (i % 2 == 1 ? 0 : 3); sort++) {
			key_put(&one, h, i, sort);
			run_key(&whole, SPACE, buf_view(&one));
			key[n++] = bytes_copy(buf_view(&whole));
		}
	qsort(key, n, sizeof *key, by_bytes);
	for (size_t i = 0; i < n; i++) {
		CHECK_INT(run_add(w, key[i], BYTES_LIT("row")), 0);
		free((void *)key[i].p);
	}
	CHECK_INT(run_finish(w), 0);
	buf_fini(&one);
	buf_fini(&whole);
}

/* As a Query asks, forward or backward. */
static bool may_have(struct run *r, struct key_hasher *h, unsigned partition, bool reverse)
{
	struct buf short_key = { 0 }, low = { 0 }, after = { 0 }, high = { 0 };
	struct run_collection c;
	bool may;

	key_put(&short_key, h, partition, -1);
	key_after(&after, buf_view(&short_key));
	run_key(&low, SPACE, buf_view(&short_key));
	run_key(&high, SPACE, buf_view(&after));
	CHECK(reverse ? run_collection_of(buf_view(&high), buf_view(&low), &c) : run_collection_of(buf_view(&low), buf_view(&high), &c));
	may = run_may_have(r, &c);
	buf_fini(&short_key);
	buf_fini(&low);
	buf_fini(&after);
	buf_fini(&high);
	return may;
}

TEST(a_run_knows_which_partition_keys_it_lacks)
{
	struct key_hasher *h = key_hasher_new();
	char path[] = "/tmp/ddb-run-XXXXXX";
	unsigned missed = 0, needless = 0;
	struct run *r;

	close(mkstemp(path));
	unlink(path);
	write_run(path, h);
	r = run_open(path, 9, false);
	for (unsigned i = 0; i < COLLECTIONS + ABSENT; i++) {
		bool may = may_have(r, h, i, i % 4 < 2);

		missed += i < COLLECTIONS && !may;
		needless += i >= COLLECTIONS && may;
	}
	CHECK_INT(missed, 0);
	CHECK(needless < ABSENT / 20);
	run_close(r);
	unlink(path);
	key_hasher_free(h);
}

TEST(runs_of_earlier_versions_are_always_asked)
{
	struct key_hasher *h = key_hasher_new();
	char path[] = "/tmp/ddb-run-XXXXXX";
	sqlite3 *db;
	struct run *r;

	close(mkstemp(path));
	unlink(path);
	write_run(path, h);
	CHECK_INT(sqlite3_open(path, &db), SQLITE_OK);
	CHECK_INT(sqlite3_exec(db, "DROP TABLE collection", NULL, NULL, NULL), SQLITE_OK);
	sqlite3_close(db);
	r = run_open(path, 9, false);
	CHECK(r != NULL && may_have(r, h, 0, false) && may_have(r, h, COLLECTIONS, false));
	run_close(r);
	unlink(path);
	key_hasher_free(h);
}

TEST(keys_of_several_partition_keys_are_no_collection)
{
	struct run_collection c;

	CHECK(!run_collection_of(BYTES_NONE, BYTES_NONE, &c));
	CHECK(!run_collection_of(BYTES_LIT("1234"), BYTES_LIT("1235"), &c));
	CHECK(!run_collection_of(BYTES_LIT("12340123456789abcdefS"), BYTES_LIT("12340123456789abcdegS"), &c));
	CHECK(!run_collection_of(BYTES_LIT("12340123456789abcdef"), BYTES_LIT("12340123456789abcdef"), &c));
}

static unsigned count(struct bench *b, struct bytes from, struct bytes until, struct bytes prefix, bool reverse)
{
	struct store_cursor *c = b->store.ops->seek(b->store.ctx, G, from, until, reverse);
	struct bytes key, row;
	unsigned n = 0;

	while (b->store.ops->next(c, &key, &row))
		n += bytes_starts(key, prefix);
	b->store.ops->close(c);
	return n;
}

TEST(a_bounded_cursor_finds_every_row_of_a_collection_in_many_runs)
{
	struct key_hasher *h = key_hasher_new();
	struct buf key = { 0 }, after = { 0 };
	unsigned partitions = 40, rows = 12, wrong = 0;
	struct bench b;

	start(&b);
	for (unsigned sort = 0; sort < rows; sort++) {
		for (unsigned i = 0; i < partitions; i++) {
			struct store_batch *t = batch(G, 1 + sort * partitions + i);

			key_put(&key, h, i, (int)sort);
			put_keyed(t, buf_view(&key), "a row", BYTES_NONE);
			apply(&b, t);
		}
		WAIT(&b, b.applied == (sort + 1) * partitions);
		b.store.ops->checkpoint(b.store.ctx, G);
		WAIT(&b, b.checkpointed_slot == (sort + 1) * partitions);
	}
	CHECK_INT(files(&b, ".run"), (int)rows);
	for (unsigned i = 0; i < partitions + 10; i++) {
		unsigned wanted = i < partitions ? rows : 0;

		key_put(&key, h, i, -1);
		buf_clear(&after);
		key_after(&after, buf_view(&key));
		wrong += count(&b, buf_view(&key), buf_view(&after), buf_view(&key), false) != wanted;
		wrong += count(&b, buf_view(&after), buf_view(&key), buf_view(&key), true) != wanted;
	}
	CHECK_INT(wrong, 0);
	stop(&b);
	buf_fini(&key);
	buf_fini(&after);
	key_hasher_free(h);
}

CHECK_MAIN(X(a_run_knows_which_partition_keys_it_lacks) X(runs_of_earlier_versions_are_always_asked)
X(keys_of_several_partition_keys_are_no_collection) X(a_bounded_cursor_finds_every_row_of_a_collection_in_many_runs))
