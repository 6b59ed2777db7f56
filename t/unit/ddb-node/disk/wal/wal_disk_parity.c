/* wal_disk_parity: bad sectors and flipped bits in the segments of a log. */
#include "bad_sector.h"
#include "golden.h"
#include "wal_disk_bench.h"

#define BLOCK WAL_SEGMENT_BLOCK
#define RECORDS 12

static const char *file_of(int seq, const char *suffix)
{
	static char path[128];

	snprintf(path, sizeof path, "%s/%012d.%s", dir, seq, suffix);
	return path;
}

static void flip_bit(const char *path, uint64_t at)
{
	FILE *f = fopen(path, "r+");
	int c = f != NULL && fseek(f, (long)at, SEEK_SET) == 0 ? fgetc(f) : EOF;

	if (c == EOF || fseek(f, (long)at, SEEK_SET) != 0 || fputc(c ^ 4, f) == EOF)
		abort();
	fclose(f);
}

/* A new log with records of many sizes in segment 1. */
static struct wal *begin_with_records(struct wal_disk **d, uint64_t at[RECORDS])
{
	static uint8_t body[RECORDS * 1000];
	enum wal_verdict v;
	struct wal *w;

	fresh();
	w = begin(d, &v);
	for (size_t i = 0; i < sizeof body; i++)
		body[i] = (uint8_t)dice(NULL);
	for (size_t i = 0; i < RECORDS; i++) {
		at[i] = wal_append(w, WAL_SEGMENT_ENTRY, 1, 1, i + 1, (struct bytes){ body, i * 1000 });
		CHECK(i % 3 != 2 || settle(*d, w));
	}
	return w;
}

/* Returns how many bytes of segment 1 are used. */
static uint64_t write_records(void)
{
	uint64_t at[RECORDS];
	struct wal_disk *d;
	struct wal *w = begin_with_records(&d, at);
	uint64_t used = BLOCK + wal_end(w);

	end(d, w);
	return used;
}

static enum wal_verdict verdict_of_start(void)
{
	struct wal_disk *d;
	enum wal_verdict v;
	struct wal *w = begin(&d, &v);

	end(d, w);
	return v;
}

TEST(any_bad_sector_or_flipped_bit_is_mended_at_the_start)
{
	uint64_t used = write_records();

	log_mute(true);
	for (uint64_t at = 0; at <= used + BLOCK; at += BLOCK) {
		uint64_t bit = at + dice(NULL) % 100;

		bad_sector(file_of(1, "seg"), at, (1 + dice(NULL) % WAL_PARITY_STRIPES) * BLOCK);
		CHECK(verdict_of_start() == WAL_CLEAN && seen == RECORDS);
		bad_sector(file_of(1, "seg"), 0, 0);
		flip_bit(file_of(1, "seg"), bit);
		CHECK(verdict_of_start() == WAL_CLEAN && seen == RECORDS);
		flip_bit(file_of(1, "seg"), bit);
	}
	flip_bit(file_of(1, "parity"), 100);
	CHECK_INT(verdict_of_start(), WAL_CLEAN); /* and makes the parity anew */
	flip_bit(file_of(1, "seg"), BLOCK + 20);
	bad_sector(file_of(1, "seg"), 12 * BLOCK, BLOCK);
	CHECK(verdict_of_start() == WAL_CLEAN && seen == RECORDS);
	log_mute(false);
}

TEST(damage_beyond_the_parity_is_no_torn_tail)
{
	uint64_t used = write_records();

	bad_sector(file_of(1, "seg"), 2 * BLOCK, used);
	CHECK_INT(verdict_of_start(), WAL_LOST);
	bad_sector(file_of(1, "seg"), 0, used);
	CHECK_INT(verdict_of_start(), WAL_LOST);
	unlink(file_of(1, "parity"));
	CHECK_INT(verdict_of_start(), WAL_LOST);
	bad_sector(file_of(1, "seg"), used, BLOCK); /* after a crash, a batch may be there */
	CHECK_INT(verdict_of_start(), WAL_LOST);
	bad_sector(file_of(1, "seg"), used + BLOCK, BLOCK);
	CHECK(verdict_of_start() == WAL_CLEAN && seen == RECORDS);
	write_records();
	CHECK_INT(truncate(file_of(1, "seg"), 2 * BLOCK), 0);
	CHECK_INT(verdict_of_start(), WAL_LOST);
}

static int spoil_one(const char *path, const struct stat *st, int kind, struct FTW *ftw)
{
	(void)ftw;
	if (kind == FTW_F)
		bad_sector(path, 0, (uint64_t)st->st_size);
	return 0;
}

TEST(a_disk_that_fails_as_a_whole_loses_no_log)
{
	write_records();
	nftw(dir, spoil_one, 16, FTW_PHYS);
	CHECK_INT(verdict_of_start(), WAL_FAILED);
	CHECK_INT(count(".parity"), 1);
}

TEST(a_running_log_mends_a_segment_and_gives_it_up)
{
	uint64_t at[RECORDS], upto;
	struct buf body = { 0 };
	struct wal_disk *d;
	struct wal *w = begin_with_records(&d, at);

	bad_sector(file_of(1, "seg"), 3 * BLOCK, BLOCK);
	for (size_t i = 0; i < RECORDS; i++) {
		buf_clear(&body);
		CHECK(wal_read(w, at[i], 1, i + 1, &body) && body.n == i * 1000);
	}
	wal_append(w, WAL_SEGMENT_ENTRY, 1, 1, RECORDS + 1, BYTES_NONE);
	CHECK(settle(d, w) && wal_has_unfit_segments(w, &upto) && wal_trim(w, upto) == upto);
	CHECK(!wal_has_unfit_segments(w, &upto));
	end(d, w);
	CHECK(access(file_of(1, "seg"), F_OK) != 0 && count(".spare") == 0 && count(".parity") == 1);
	buf_fini(&body);
}

TEST(parity_files_wait_until_they_are_allowed)
{
	struct wal_disk *d;
	enum wal_verdict v;
	struct wal *w;

	with_parity = false;
	write_records();
	CHECK(verdict_of_start() == WAL_CLEAN && count(".parity") == 0);
	w = begin(&d, &v);
	wal_disk_parity_allow(d);
	end(d, w);
	with_parity = true;
	bad_sector(file_of(1, "seg"), 2 * BLOCK, BLOCK);
	CHECK(verdict_of_start() == WAL_CLEAN && seen == RECORDS);
}

TEST(without_parity_no_damage_blocks_the_start)
{
	with_parity = false;
	log_mute(true);
	for (uint64_t at = 0, used = write_records(); at < used; at += at < 72 ? 4 : BLOCK - at % BLOCK) {
		enum wal_verdict v;

		flip_bit(file_of(1, "seg"), at);
		v = verdict_of_start();
		CHECK_INT(v == WAL_LOST || seen > 0 ? -1 : (int)at, -1);
		flip_bit(file_of(1, "seg"), at);
		bad_sector(file_of(1, "seg"), at - at % BLOCK, BLOCK);
		CHECK(verdict_of_start() != WAL_FAILED);
		bad_sector(file_of(1, "seg"), 0, 0);
	}
	log_mute(false);
	with_parity = true;
}

TEST(the_parity_file_keeps_its_format)
{
	static uint8_t blocks[9 * BLOCK] = { [0] = 1, [1] = 2, [BLOCK] = 7, [8 * BLOCK] = 4 };
	struct wal_parity p = { .closed = true };
	struct buf raw = { 0 }, text = { 0 };

	wal_parity_add(&p, (struct bytes){ blocks, sizeof blocks });
	wal_parity_put(&raw, &p);
	CHECK_INT(raw.n, WAL_PARITY_FILE_BYTES);
	golden_line(&text, "head", (struct bytes){ raw.p, 24 });
	golden_line(&text, "checksum", bytes_from(buf_view(&raw), raw.n - 4));
	CHECK(golden_same("t/golden/wal-parity-v1.txt", &text));
	buf_fini(&raw);
	buf_fini(&text);
}

int main(int argc, char **argv)
{
	make_home();
	X(any_bad_sector_or_flipped_bit_is_mended_at_the_start)
	X(damage_beyond_the_parity_is_no_torn_tail)
	X(a_disk_that_fails_as_a_whole_loses_no_log)
	X(a_running_log_mends_a_segment_and_gives_it_up)
	X(parity_files_wait_until_they_are_allowed)
	X(without_parity_no_damage_blocks_the_start)
	X(the_parity_file_keeps_its_format)
	fresh();
	rmdir(home);
	return check_failures > 0;
}
