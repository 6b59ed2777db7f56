/* An archive that the first version wrote (t/golden/make-archive): it is read as it was then, and its tables can be restored. */
#include "t/unit/ddb-archive/archive_bench.h"
#include "t/unit/ddb-archive/archive_text.h"
#include "cmd/ddb-archive/verify/verify.h"
#include "golden.h"

#define GOLDEN "t/golden/archive-v1.txt"
#define MERGED "t/golden/archive-merged-v10.txt"
#define MARKERS "t/golden/archive-markers-v9.txt"

static uint64_t time_between;                    /* the first line of the file */

static void unhex(const char *text, struct buf *out)
{
	unsigned byte;

	for (buf_clear(out); sscanf(text, "%2x", &byte) == 1; text += 2)
		buf_u8(out, (uint8_t)byte);
}

/* Put the objects of the file into the repository, by the fourth line of each. */
static void load(const char *path)
{
	FILE *f = fopen(path, "r");
	char *line = NULL, *name = NULL;
	struct buf raw = { 0 };
	unsigned of_object = 0;
	size_t room = 0;

	if (f == NULL || getline(&line, &room, f) < 0)
		abort();
	time_between = strtoull(line, NULL, 10);
	while (getline(&line, &room, f) > 0) {
		line[strcspn(line, "\n")] = '\0';
		if (line[0] != '\t') {
			free(name);
			name = mem_str(line);
			of_object = 0;
		} else if (++of_object == 3) {
			unhex(line + 1, &raw);
			CHECK_INT(repo_put(bench.repo, name, buf_view(&raw)), REPO_OK);
			memcpy(bench.id, name, sizeof bench.id - 1);
		}
	}
	free(name);
	free(line);
	fclose(f);
	buf_fini(&raw);
}

TEST(heads_and_data_are_read_as_they_were)
{
	struct buf text = { 0 };

	bench_open();
	load(GOLDEN);
	buf_fmt(&text, "%" PRIu64 "\n", time_between);
	CHECK(archive_text(bench.repo, &text));
	CHECK(golden_same(GOLDEN, &text));
	buf_fini(&text);
	bench_close();
}

static int count_item(void *arg, struct bytes item)
{
	struct value song, year;
	struct num n;
	uint64_t u = 0;

	CHECK(item_get(item, BYTES_LIT("song"), &song) && item_get(item, BYTES_LIT("year"), &year) && item_value_num(year, &n) && num_to_u64(&n, &u));
	buf_fmt(arg, "%.*s %" PRIu64 "\n", (int)song.body.n, (const char *)song.body.p, u);
	return 0;
}

/* Do the items of all partitions hold each of these lines, and nothing else? */
static void check_items(const struct pitr *p, uint64_t time, const char *const *lines, size_t n)
{
	struct buf b = { 0 };
	size_t bytes = 0;

	for (size_t i = 0; i < p->groups; i++)
		CHECK_INT(pitr_items(&bench, p, i, time, count_item, &b), 0);
	buf_u8(&b, 0);
	for (size_t i = 0; i < n; i++) {
		CHECK(strstr((char *)b.p, lines[i]) != NULL);
		bytes += strlen(lines[i]);
	}
	CHECK_INT(b.n - 1, bytes);
	buf_fini(&b);
}

TEST(tables_are_restored)
{
	static const char *const between[] = { "Air 1732\n", "Fugue 1708\n" }, *const last[] = { "Air 1732\n", "Mars 1914\n", "Badinerie 1738\n" };
	struct pitr p;

	bench_open();
	load(GOLDEN);
	CHECK_INT(pitr_find(&bench, "music", &p), 0);
	CHECK(bytes_is(p.table.name, "music") && p.table.key.n == 2);
	check_items(&p, time_between, between, 2);
	check_items(&p, p.restorable_time, last, 3);
	pitr_fini(&p);
	bench_close();
}

TEST(verify_finds_nothing_wrong_with_it)
{
	struct verify v = { .search.share = { 0, 1, 1 }, .is_thorough = true, .only_reads = true };

	bench_open();
	load(GOLDEN);
	CHECK_INT(verify_folder(&bench, &v), 0);
	CHECK_INT(v.findings, 0);
	CHECK(v.search.objects > 0 && !v.search.has_skipped);
	bench_close();
}

static struct coverage_range marked_ranges[] = { { COVERAGE_GAP, 20, 30, .acknowledged = false }, { COVERAGE_GAP, 40, COVERAGE_OPEN, .acknowledged = true },
	                                         { COVERAGE_CLOCK, 50, 60, .acknowledged = true } };
static const struct coverage marked = { TABLE, .floor = 10, .range = marked_ranges, .ranges = ARRAY_LEN(marked_ranges),
	                                .intent = &(struct coverage_intent){ 70, 80, 90, 1 }, .intents = 1 };

/* The golden file has all markers of that table but its floor. */
static char *name_of_floor(void)
{
	return mem_fmt("%s/t/%016x/floor/%016x", bench.id, TABLE, 30);
}

TEST(markers_are_written_as_they_were)
{
	struct buf text = { 0 };
	char *floor;

	memset(bench.id, '0', sizeof bench.id - 1);
	bench_open();
	put_coverage(marked);
	floor = name_of_floor();
	CHECK_INT(repo_get(bench.repo, floor, &text), REPO_OK);
	CHECK_INT(repo_delete(bench.repo, floor), REPO_OK);
	CHECK_INT(repo_delete(bench.repo, "00000000000000000000000000000000/state/begun"), REPO_OK); /* it is no marker */
	buf_set(&text, BYTES_LIT("55\n"));
	CHECK(archive_text(bench.repo, &text));
	CHECK(golden_same(MARKERS, &text));
	free(floor);
	buf_fini(&text);
	bench_close();
}

TEST(markers_are_read_as_they_were)
{
	struct buf wanted = { 0 }, head = { 0 };
	char *floor;

	bench_open();
	load(MARKERS);
	floor = name_of_floor();
	CHECK_INT(repo_put(bench.repo, floor, BYTES_LIT("the name says all")), REPO_OK);
	coverage_encode(&marked, &wanted);
	CHECK_INT(rows_get(&bench, &head, COVERAGE_KEY, (uint64_t)TABLE), 0);
	CHECK(bytes_eq(buf_view(&head), buf_view(&wanted)));
	free(floor);
	buf_fini(&wanted);
	buf_fini(&head);
	bench_close();
}

/* The slots 1 to 32 are merged, and one of their segments is still there. */
TEST(merged_segments_are_read_as_they_were)
{
	bench_open();
	load(MERGED);
	CHECK_STR(items_at(time_between), "a=20 ");
	CHECK_STR(items_at(34000), "a=34 ");
	CHECK(chain_of_bench().next == 35 && chain_of_bench().whole == 1);
	bench_close();
}

CHECK_MAIN(X(merged_segments_are_read_as_they_were) X(markers_are_written_as_they_were) X(markers_are_read_as_they_were)
	   X(heads_and_data_are_read_as_they_were) X(tables_are_restored) X(verify_finds_nothing_wrong_with_it))
