/* run, block, resting: rows that are written once, and those that wait to be; against a sorted array. */
#include <sqlite3.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "check.h"
#include "base/clock.h"
#include "cmd/ddb-node/disk/run/run.h"
#include "cmd/ddb-node/disk/run/run_sums.h"
#include "cmd/ddb-node/disk/sqlite/sql_vfs.h"
#include "cmd/ddb-node/store/block.h"
#include "cmd/ddb-node/store/memtable.h"
#include "base/prng.h"
#include "base/mem.h"
#include "seed.h"

#define KEYS 3000
#define SPACE 5

struct row {
	char key[24];
	const char *value;                       /* NULL: absent; "": deleted */
	size_t n;
};

static struct row row[KEYS];
static uint64_t random_state;

static uint64_t roll(uint64_t n)
{
	return (prng_roll(&random_state) >> 16) % n;
}

/* Every third key is absent, every tenth deleted; some rows are larger than a block. */
static void make_rows(void)
{
	for (unsigned i = 0; i < KEYS; i++) {
		row[i].n = i % 10 == 0 ? 0 : roll(50) == 0 ? 1 + roll(40000) : 1 + roll(900);
		free((void *)row[i].value);
		row[i].value = i % 3 == 0 ? NULL : mem_new(row[i].n + 1);
		if (row[i].value != NULL && row[i].n > 0)
			memset((void *)row[i].value, 'a' + (int)(i % 26), row[i].n);
		row[i].key[0] = row[i].key[1] = row[i].key[2] = 0, row[i].key[3] = SPACE;
		snprintf(row[i].key + 4, sizeof row[i].key - 4, "k%06u", i);
	}
}

static struct bytes key_of(unsigned i)
{
	return (struct bytes){ (void *)row[i].key, 4 + strlen(row[i].key + 4) };
}

static char *path_new(void)
{
	char *path = mem_str("/tmp/ddb-run-XXXXXX");

	close(mkstemp(path));
	unlink(path);
	return path;
}

static struct run *write_and_open(const char *path)
{
	struct run_writer *w = run_create(path, 9, KEYS * 500, 500);
	bool ok = w != NULL;

	for (unsigned i = 0; i < KEYS; i++)
		if (row[i].value != NULL)
			ok &= run_add(w, key_of(i), (struct bytes){ (const void *)row[i].value, row[i].n }) == 0;
	CHECK(ok);
	CHECK_INT(run_finish(w), 0);
	return run_open(path, 9, false);
}

static bool is_right(unsigned i, struct bytes got)
{
	return row[i].value != NULL && bytes_eq(got, (struct bytes){ (const void *)row[i].value, row[i].n });
}

static void get_all(struct run *r)
{
	struct buf b = { 0 };
	unsigned wrong = 0;

	for (unsigned i = 0; i < KEYS; i++) {
		int found;

		buf_clear(&b);
		found = run_get(r, key_of(i), run_hash(key_of(i)), &b);
		wrong += found != (row[i].value != NULL) || (found == 1 && !is_right(i, buf_view(&b)));
	}
	CHECK_INT(wrong, 0);
	buf_fini(&b);
}

/* From key `from` on, or back from it. */
static void walk(struct run *r, unsigned from, bool reverse)
{
	struct run_walk *w = run_seek(r, key_of(from), reverse);
	struct bytes key, got;
	int i = (int)from;

	while (run_next(w, &key, &got) == 1) {
		while (i >= 0 && i < KEYS && row[i].value == NULL)
			i += reverse ? -1 : 1;
		if (i < 0 || i >= KEYS || !bytes_eq(key, key_of((unsigned)i)) || !is_right((unsigned)i, got)) {
			CHECK(!"another row");
			break;
		}
		i += reverse ? -1 : 1;
	}
	while (i >= 0 && i < KEYS && row[i].value == NULL)
		i += reverse ? -1 : 1;
	CHECK(i < 0 || i >= KEYS);
	CHECK_INT(run_next(w, &key, &got), 0);
	run_end(w);
}

TEST(a_run_has_what_was_written)
{
	char *path = path_new();
	struct run *r;

	make_rows();
	r = write_and_open(path);
	CHECK(r != NULL);
	get_all(r);
	walk(r, 0, false);
	walk(r, KEYS - 1, true);
	for (int i = 0; i < 50; i++)
		walk(r, (unsigned)roll(KEYS), i % 2);
	run_close(r);
	unlink(path);
	free(path);
}

struct damage {
	uint64_t at;
	bool found;
};

static void note_damage(void *arg, uint64_t from, uint64_t to)
{
	struct damage *d = arg;

	d->found |= from <= d->at && d->at < to;
}

/* Whatever bit is changed: rows are right and there, or the run is said to be damaged, and is put aside. */
/* The changes of a stream are most of what a node writes for it. */
TEST(changes_fill_their_pages)
{
	static const size_t sizes[] = { 300, 1100, 2180, 5000 };
	static const uint8_t value[5000];
	struct stat st;

	for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
		uint64_t n = (8u << 20) / sizes[i];
		uint8_t key[16] = { 0, 0, 0, SPACE, 0, 'h' };
		char *path = path_new();
		struct run_writer *w = run_create(path, 9, n * sizes[i], sizes[i]);
		bool ok = w != NULL;

		for (uint64_t k = 0; k < n && ok; k++) {
			store_be64(key + 6, k);
			ok = run_add(w, (struct bytes){ key, sizeof key }, (struct bytes){ value, sizes[i] - sizeof key }) == 0;
		}
		CHECK(ok && run_finish(w) == 0 && stat(path, &st) == 0);
		CHECK((uint64_t)st.st_size < n * sizes[i] * 115 / 100);
		unlink(path);
		free(path);
	}
}

TEST(a_changed_bit_is_found)
{
	char *path = path_new(), byte;
	unsigned damaged = 0;
	long size;
	FILE *f;

	make_rows();
	run_close(write_and_open(path));
	f = fopen(path, "r+");
	fseek(f, 0, SEEK_END);
	size = ftell(f);
	for (int i = 0; i < 60; i++) {
		long at = (long)roll((uint64_t)size);
		struct buf b = { 0 };
		struct damage d;
		struct run *r;
		int found = 0;

		fseek(f, at, SEEK_SET);
		byte = (char)fgetc(f);
		fseek(f, at, SEEK_SET);
		fputc(byte ^ (1 << roll(8)), f);
		fflush(f);
		d = (struct damage){ .at = (uint64_t)at };
		CHECK_INT(run_sums_check(path, 9, 0, note_damage, &d, &(uint64_t){ 0 }), RUN_SUMS_DAMAGED);
		CHECK(d.found);
		r = run_open(path, 9, false);
		for (unsigned k = 0; r != NULL && k < KEYS && found >= 0; k++) {
			buf_clear(&b);
			found = run_get(r, key_of(k), run_hash(key_of(k)), &b);
			if (found >= 0 && (found == 1) != (row[k].value != NULL))
				CHECK(!"a row is missed, or one too many is found");
			if (found == 1 && !is_right(k, buf_view(&b)))
				CHECK(!"a changed row is given out");
		}
		damaged += r == NULL || found < 0;
		run_close(r);
		buf_fini(&b);
		fseek(f, at, SEEK_SET);
		fputc(byte, f);
		fflush(f);
	}
	CHECK(damaged > 30);
	CHECK_INT(run_sums_check(path, 9, 0, note_damage, &(struct damage){ 0 }, &(uint64_t){ 0 }), RUN_SUMS_OK);
	CHECK_INT(run_sums_check(path, 8, 0, note_damage, &(struct damage){ 0 }, &(uint64_t){ 0 }), RUN_SUMS_DAMAGED);
	fclose(f);
	unlink(path);
	free(path);
}

static void add_batch(struct memtable *r, uint32_t space, unsigned from, unsigned step)
{
	struct store_batch b = { .rows = mem_new(KEYS * sizeof *b.rows) };

	for (unsigned i = from; i < KEYS; i += step) {
		row[i].n = roll(5) == 0 ? 0 : 1 + roll(100);
		buf_bytes(&b.memory, key_of(i));
		buf_put(&b.memory, "zzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzz", row[i].n);
		b.rows[b.n++] = (struct store_row){ .key = { NULL, key_of(i).n }, .row = { NULL, row[i].n } };
		row[i].value = "";
	}
	for (size_t i = 0, at = 0; i < b.n; i++) {
		b.rows[i].key.p = b.memory.p + at;
		b.rows[i].row.p = b.memory.p + (at += b.rows[i].key.n);
		at += b.rows[i].row.n;
	}
	memtable_add(r, space, &b);
}

static void check_resting(const struct memtable *r, bool reverse)
{
	struct memtable_walk w = memtable_seek(r, SPACE, BYTES_NONE, reverse);
	struct bytes key, got;
	int i = reverse ? KEYS - 1 : 0;
	unsigned wrong = 0;

	for (; i >= 0 && i < KEYS; i += reverse ? -1 : 1) {
		if (row[i].value == NULL)
			continue;
		wrong += !memtable_next(&w, &key, &got) || !bytes_eq(key, key_of((unsigned)i)) || got.n != row[i].n;
		wrong += !memtable_get(r, SPACE, key_of((unsigned)i), &got) || got.n != row[i].n;
	}
	CHECK_INT(wrong, 0);
	CHECK(!memtable_next(&w, &key, &got));
}

TEST(resting_rows_are_the_newest_in_order)
{
	struct memtable *r = memtable_new(1);
	uint32_t *spaces;
	struct bytes got;

	make_rows();
	for (unsigned i = 0; i < KEYS; i++) {
		free((void *)row[i].value);
		row[i].value = NULL;
	}
	for (unsigned i = 0; i < 60; i++)
		add_batch(r, SPACE, (unsigned)roll(200), 1 + (unsigned)roll(50));
	check_resting(r, false);
	check_resting(r, true);
	CHECK(!memtable_get(r, SPACE + 1, key_of(1), &got));
	add_batch(r, 2, 0, 100);
	CHECK_INT(memtable_spaces(r, &spaces), 2);
	CHECK(spaces[0] == 2 && spaces[1] == SPACE);
	free(spaces);
	memtable_drop(r, SPACE);
	CHECK(!memtable_get(r, SPACE, key_of(1), &got));
	memtable_free(r);
	for (unsigned i = 0; i < KEYS; i++)
		row[i].value = NULL;
}

int main(int argc, char **argv)
{
	uint64_t seed = seed_get();

	random_state = seed;
	sql_vfs_register();
	X(a_run_has_what_was_written) X(changes_fill_their_pages) X(a_changed_bit_is_found) X(resting_rows_are_the_newest_in_order)
	if (check_failures > 0)
		printf("# SEED=%llu\n", (unsigned long long)seed);
	return check_failures > 0;
}
