/* sst: runs in format 2, against a sorted array. */
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/mem.h"
#include "base/prng.h"
#include "check.h"
#include "cmd/ddb-node/disk/run/run.h"
#include "cmd/ddb-node/disk/run/run_salvage.h"
#include "cmd/ddb-node/disk/run/run_sums.h"
#include "cmd/ddb-node/disk/sst/sst_part.h"
#include "golden.h"
#include "item/item.h"
#include "seed.h"

#define NUMBER 9
#define NAME "0000000000000009.run"
#define ROWS_MAX 30000

struct row {
	struct buf key, value;
	bool there; /* else it is only a key to look for */
};

static struct row row[ROWS_MAX];
static unsigned rows;
static uint64_t dice, file_key;
static char dir[] = "/tmp/ddb-sst-XXXXXX", *path;

static unsigned roll(unsigned n)
{
	return (unsigned)((prng_roll(&dice) >> 16) % n);
}

static void put_item(struct buf *out, size_t n, unsigned letters)
{
	item_head_put(out, &(struct item_head){ .time_us = 1, .slot = 2 });
	buf_u8(out, 1);
	buf_lenbytes(out, BYTES_LIT("v"));
	buf_u8(out, ITEM_S);
	buf_varint(out, n);
	for (size_t i = 0; i < n; i++)
		buf_u8(out, (uint8_t)('a' + (i % 64 < 8 ? roll(letters) : 0)));
}

/* A third of the keys are absent, and a tenth deleted.  Keys share `common` bytes, and some begin with another key. */
static void make_rows(unsigned n, size_t common, unsigned value_max, unsigned letters)
{
	rows = n;
	for (unsigned i = 0; i < n; i++) {
		struct row *r = &row[i];

		run_key(&r->key, 5, BYTES_NONE);
		for (size_t k = 0; k < common; k++)
			buf_u8(&r->key, 'k');
		buf_fmt(&r->key, "k%06u%s", i / 2, i % 2 ? "+" : "");
		buf_clear(&r->value);
		r->there = i % 3 > 0;
		if (i % 10 > 0)
			put_item(&r->value, value_max > 100 && i % 499 == 1 ? 40000 : 1 + roll(value_max), letters);
	}
}

static void write_rows(void)
{
	int fd = open(dir, O_RDONLY | O_DIRECTORY);
	struct run_writer *w;

	unlink(path);
	w = run_create_sst(dir, fd, NAME, NUMBER, file_key);
	for (unsigned i = 0; i < rows; i++)
		if (row[i].there)
			CHECK_INT(run_add(w, buf_view(&row[i].key), buf_view(&row[i].value)), 0);
	CHECK_INT(run_finish(w), 0);
	close(fd);
}

/* 1: right; 0: wrong; -1: the run is said to be damaged. */
static int judge(struct run *r, unsigned i)
{
	struct bytes key = buf_view(&row[i].key), value = buf_view(&row[i].value);
	struct store_worth worth = { 0 }, real = store_row_worth((struct bytes){ key.p + 4, key.n - 4 }, value);
	struct buf got = { 0 };
	int may = run_may_have_key(r, run_hash(key)), found = may < 0 ? -1 : run_get(r, key, run_hash(key), &got);
	int sized = found < 0 ? -1 : run_worth(r, key, run_hash(key), &worth);
	bool right = (found > 0) == row[i].there && sized == found &&
	             (!found ||
	              (may && bytes_eq(buf_view(&got), value) && worth.bytes == real.bytes && worth.rows == real.rows));

	buf_fini(&got);
	return sized < 0 ? -1 : right;
}

/* All rows from row `from` to row `to`; the walk may go on beyond. */
static void walk(struct run *r, int from, int to, bool narrow)
{
	int step = from <= to ? 1 : -1, last = from <= to ? to - 1 : to;
	struct run_walk *w = run_seek_range(r, buf_view(&row[from].key), buf_view(&row[to].key), step < 0, narrow);
	struct bytes key, value;
	unsigned wrong = 0;

	for (int i = from; i != last + step; i += step)
		if (row[i].there)
			wrong += run_next(w, &key, &value) != 1 || !bytes_eq(key, buf_view(&row[i].key)) ||
			         !bytes_eq(value, buf_view(&row[i].value));
	CHECK_INT(wrong, 0);
	run_end(w);
}

static unsigned count_rows(struct run *r, bool reverse)
{
	struct run_walk *w = run_seek(r, BYTES_NONE, reverse);
	struct bytes key, value;
	unsigned n = 0;

	while (run_next(w, &key, &value) == 1)
		n++;
	CHECK_INT(run_next(w, &key, &value), 0);
	run_end(w);
	return n;
}

static void check_all(void)
{
	struct run *r = run_open(path, NUMBER, true);
	unsigned wrong = 0, there = 0;

	for (unsigned i = 0; i < rows; i++) {
		wrong += judge(r, i) != 1;
		there += row[i].there;
	}
	CHECK_INT(wrong, 0);
	CHECK_INT(count_rows(r, false), there);
	CHECK_INT(count_rows(r, true), there);
	for (unsigned i = 0; i < CHECK_ROUNDS(60) && rows > 0; i++)
		walk(r, (int)roll(rows), (int)roll(rows), i % 2);
	run_close(r);
}

TEST(an_sst_has_what_was_written)
{
	static const struct {
		unsigned rows, common, value_max;
	} shapes[] = { { 0, 0, 1 }, { 2, 0, 1 }, { 3000, 20, 30 }, { 7000, 0, 900 }, { 400, 3000, 50 } };

	for (size_t i = 0; i < ARRAY_LEN(shapes); i++) {
		make_rows(shapes[i].rows, shapes[i].common, shapes[i].value_max, 26);
		write_rows();
		check_all();
	}
}

TEST(few_absent_keys_pass_the_filter_and_blocks_are_compressed)
{
	uint64_t bytes = 0;
	unsigned passed = 0;
	struct stat st;
	struct run *r;

	make_rows(ROWS_MAX, 20, 100, 26);
	write_rows();
	r = run_open(path, NUMBER, true);
	for (unsigned i = 0; i < rows; i++) {
		passed += !row[i].there && run_may_have_key(r, run_hash(buf_view(&row[i].key)));
		bytes += row[i].there ? row[i].key.n + row[i].value.n : 0;
	}
	CHECK(passed < rows / 3 / 300);
	CHECK(stat(path, &st) == 0 && (uint64_t)st.st_size < bytes / 2);
	run_close(r);
}

static void flip(long at)
{
	int fd = open(path, O_RDWR);
	uint8_t byte = 0;

	CHECK_INT(pread(fd, &byte, 1, at), 1);
	byte ^= (uint8_t)(1u << at % 8);
	CHECK_INT(pwrite(fd, &byte, 1, at), 1);
	close(fd);
}

static void ignore(void *arg, uint64_t from, uint64_t to)
{
	(void)arg, (void)from, (void)to;
}

static long file_bytes(void)
{
	struct stat st;

	return stat(path, &st) == 0 ? (long)st.st_size : 0;
}

/* Only the first magic, the first stamp and the checksums at the end are of no concern to a read. */
TEST(a_changed_bit_is_never_taken_for_data_or_for_a_missing_key)
{
	unsigned unnoticed = 0;
	long size;

	make_rows(12, 0, 80, 26);
	write_rows();
	size = file_bytes();
	for (long at = 0; at < size; at++) {
		struct run *r;
		int verdict = 1;

		flip(at);
		CHECK(run_sums_check(path, NUMBER, 0, ignore, NULL, &(uint64_t){ 0 }) == RUN_SUMS_DAMAGED);
		r = run_open(path, NUMBER, true);
		for (unsigned i = 0; i < rows && verdict == 1; i++)
			verdict = judge(r, i);
		CHECK(verdict != 0);
		unnoticed += verdict == 1;
		run_close(r);
		flip(at);
	}
	CHECK_INT(unnoticed, 8 + 24 + (file_key != KEYRING_NONE ? SST_PART_STAMP_BYTES : 0));
}

TEST(a_short_file_is_damaged_and_so_is_one_of_another_number)
{
	struct run *r;

	make_rows(12, 0, 80, 26);
	write_rows();
	r = run_open(path, NUMBER + 1, false);
	CHECK_INT(judge(r, 1), -1);
	run_close(r);
	CHECK_INT(truncate(path, file_bytes() - 100), 0);
	r = run_open(path, NUMBER, false);
	CHECK_INT(judge(r, 1), -1);
	run_close(r);
}

struct copy {
	struct run_writer *to;
	unsigned lost;
};

static int copy_row(void *arg, struct bytes key, struct bytes value)
{
	return run_add(((struct copy *)arg)->to, key, value);
}

static void mark_lost(void *arg, struct bytes from, struct bytes until)
{
	for (unsigned i = 0; i < rows; i++)
		if (row[i].there && bytes_within(buf_view(&row[i].key), from, until)) {
			row[i].there = false;
			((struct copy *)arg)->lost++;
		}
}

static int salvage_to(struct copy *c)
{
	return run_salvage(path, &(struct manifest_run){ .number = NUMBER, .sst = true },
	                   (struct run_remains){ .row = copy_row, .lost = mark_lost, .arg = c });
}

/* Returns how many rows were lost.  All others must be in the copy. */
static unsigned salvage(void)
{
	int fd = open(dir, O_RDONLY | O_DIRECTORY);
	struct copy c = { .to = run_create_sst(dir, fd, "copy", NUMBER, file_key) };

	CHECK_INT(salvage_to(&c), 0);
	CHECK_INT(run_finish(c.to), 0);
	CHECK_INT(renameat(fd, "copy", fd, NAME), 0);
	close(fd);
	check_all();
	return c.lost;
}

TEST(salvage_loses_only_the_damaged_blocks)
{
	unsigned lost;

	make_rows(1500, 0, 900, 26);
	write_rows();
	flip(file_bytes() - 60); /* the summary */
	CHECK_INT(salvage(), 0);
	flip(0);
	flip(12); /* the length of the first block */
	flip(file_bytes() / 2);
	lost = salvage();
	CHECK(lost > 0 && lost < 60);
	CHECK_INT(truncate(path, file_bytes() / 2), 0);
	lost = salvage();
	CHECK(lost > 200 && lost < 700);
}

static void with_key(void (*test)(void))
{
	file_key = keyring_add((const uint8_t[CIPHER_KEY_BYTES]){ 1 });
	test();
	file_key = KEYRING_NONE;
}

TEST(an_encrypted_sst_has_what_was_written)
{
	with_key(test_an_sst_has_what_was_written);
}

TEST(a_changed_bit_of_an_encrypted_sst_is_damage)
{
	with_key(test_a_changed_bit_is_never_taken_for_data_or_for_a_missing_key);
	with_key(test_a_short_file_is_damaged_and_so_is_one_of_another_number);
}

static void salvage_by_either_stamp(void)
{
	make_rows(1500, 0, 900, 26);
	write_rows();
	flip(SST_MAGIC_BYTES + SST_PART_HEAD_BYTES);
	CHECK_INT(salvage(), 0);
	flip((long)run_sums_covered((uint64_t)file_bytes()) - SST_TRAILER_BYTES - 1);
	CHECK_INT(salvage(), 0);
	flip(SST_MAGIC_BYTES + SST_PART_HEAD_BYTES);
	flip((long)run_sums_covered((uint64_t)file_bytes()) - SST_TRAILER_BYTES - 1);
	CHECK_INT(salvage(), 1000);
}

TEST(an_encrypted_sst_is_salvaged_by_either_stamp)
{
	with_key(salvage_by_either_stamp);
}

static void read_without_key(void)
{
	struct copy c = { .to = NULL };
	struct run *r;

	make_rows(12, 0, 80, 26);
	write_rows();
	keyring_clear();
	r = run_open(path, NUMBER, false);
	CHECK_INT(judge(r, 1), -1);
	run_close(r);
	CHECK_INT(access(path, F_OK), 0);
	CHECK_INT(salvage_to(&c), -1);
	CHECK_INT(c.lost, 0);
}

TEST(a_missing_key_is_no_damage)
{
	with_key(read_without_key);
}

/* Versions of zstd differ in what they write, so the compressed file is only read. */
TEST(the_format_is_golden)
{
	struct buf text = { 0 }, file = { 0 };
	const size_t name = sizeof "run";

	make_rows(3, 0, 1, 1);
	write_rows();
	CHECK_INT(file_read(path, &file), 0);
	golden_line(&text, "run", buf_view(&file));
	CHECK(golden_same("t/golden/store-v8.txt", &text));

	make_rows(600, 0, 1, 1);
	buf_clear(&text);
	CHECK_INT(file_read("t/golden/store-v8-zstd.txt", &text), 0);
	buf_clear(&file);
	if (text.n > name) {
		size_t n = (text.n - name) / 2;

		CHECK(bytes_hex((struct bytes){ text.p + name, 2 * n }, buf_room(&file, n), n));
		file.n = n;
	}
	CHECK_INT(file_replace(path, buf_view(&file), 0), 0);
	check_all();
	buf_fini(&text);
	buf_fini(&file);
}

int main(int argc, char **argv)
{
	uint64_t seed = seed_get();

	dice = seed;
	file_stop_syncing();
	path = mem_fmt("%s/" NAME, mkdtemp(dir));
	X(an_sst_has_what_was_written)
	X(few_absent_keys_pass_the_filter_and_blocks_are_compressed)
	X(a_changed_bit_is_never_taken_for_data_or_for_a_missing_key)
	X(a_short_file_is_damaged_and_so_is_one_of_another_number)
	X(salvage_loses_only_the_damaged_blocks)
	X(an_encrypted_sst_has_what_was_written)
	X(a_changed_bit_of_an_encrypted_sst_is_damage)
	X(an_encrypted_sst_is_salvaged_by_either_stamp)
	X(a_missing_key_is_no_damage)
	X(the_format_is_golden)
	unlink(path);
	rmdir(dir);
	if (check_failures > 0)
		printf("# SEED=%llu\n", (unsigned long long)seed);
	return check_failures > 0;
}
