/* manifest: the sorted map against a plain array, through compactions and its stored form.  Covers row_list.c and heartbeat.c, too. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/mem.h"
#include "base/prng.h"
#include "check.h"
#include "cmd/ddb-archive/manifest/manifest.h"
#include "data/attr.h"
#include "golden.h"

#define KEYS 400
#define PER_PREFIX 20
#define NO_PAGE 77

struct storage {
	struct row_list *page; /* a page's name is its position */
	size_t pages, reads;
	bool fails;
};

static int read_page(void *arg, const struct manifest_page *page, const struct row_list **rows)
{
	struct storage *s = arg;

	s->reads++;
	*rows = &s->page[atoi(page->name)];
	return s->fails ? NO_PAGE : 0;
}

static void storage_fini(struct storage *s)
{
	for (size_t i = 0; i < s->pages; i++)
		row_list_fini(&s->page[i]);
	free(s->page);
}

/* Returns the number of pages that were written. */
static size_t compact(struct manifest *m, struct storage *s, bool all)
{
	size_t before = s->pages;

	CHECK_INT(manifest_compact(m, &(struct manifest_source){ read_page, s }, all), 0);
	for (struct manifest_page *p = m->page; p < m->page + m->pages; p++)
		if (p->name == NULL) {
			p->name = mem_fmt("%zu", s->pages);
			MEM_PUSH(s->page, s->pages, p->rows);
			p->rows = (struct row_list){ .n = 0 };
		}
	return s->pages - before;
}

static void key_at(char key[16], size_t i)
{
	snprintf(key, 16, "%02zu/%02zu", i / PER_PREFIX % 100, i % PER_PREFIX);
}

/* A value of 0 deletes the row.  The rows are large, so that a few of them fill a page. */
static void put(struct manifest *m, size_t i, uint64_t value)
{
	static const uint8_t filling[MANIFEST_PAGE_BYTES / 16];
	struct item_build b;
	char key[16];

	key_at(key, i);
	item_build_init(&b);
	item_build_item(&b);
	attr_put_u64(&b, "Value", value);
	item_build_name(&b, BYTES_LIT("Filling")), item_build_b(&b, (struct bytes){ filling, sizeof filling });
	item_build_close(&b);
	manifest_put(m, &(struct manifest_row){ key, item_build_view(&b), .is_deleted = value == 0 });
	item_build_fini(&b);
}

static void check_search(const struct manifest *m, struct storage *s, const uint64_t *model, size_t i, enum manifest_way way, bool has_prefix)
{
	size_t low = has_prefix ? i - i % PER_PREFIX : 0, high = has_prefix ? low + PER_PREFIX : KEYS;
	size_t step = way == MANIFEST_BEFORE ? SIZE_MAX : 1, k = way == MANIFEST_FROM ? i : i + step;
	char key[16], prefix[16], wanted[16] = "none";
	struct manifest_row row;

	key_at(key, i);
	snprintf(prefix, sizeof prefix, "%.*s", has_prefix ? 3 : 0, key);
	while (k >= low && k < high && model[k] == 0)
		k += step;
	if (k >= low && k < high)
		key_at(wanted, k);
	CHECK_INT(manifest_find(m, &(struct manifest_source){ read_page, s }, (struct manifest_search){ prefix, key, way }, &row), 0);
	CHECK_STR(row.key != NULL ? row.key : "none", wanted);
	if (row.key != NULL && strcmp(row.key, wanted) == 0)
		CHECK_INT(attr_number(row.head, "Value"), model[k]);
}

static void store_and_load(struct manifest *m)
{
	struct buf raw = { 0 };

	manifest_encode(m, &raw);
	manifest_fini(m);
	CHECK(manifest_decode(buf_view(&raw), m));
	buf_fini(&raw);
}

TEST(every_search_agrees_with_an_array)
{
	for (uint64_t seed = 1; seed <= CHECK_ROUNDS(20); seed++) {
		uint64_t dice = prng_seed(seed), model[KEYS] = { 0 };
		struct manifest m = { .pages = 0 };
		struct storage s = { .pages = 0 };

		for (unsigned turn = 1; turn <= 60; turn++) {
			size_t first = prng_below(&dice, KEYS), n = 1 + prng_below(&dice, 70);
			uint64_t value = prng_below(&dice, 3) == 0 ? 0 : turn;

			for (size_t i = first; i < first + n && i < KEYS; i++)
				put(&m, i, model[i] = value);
			if (prng_below(&dice, 4) == 0)
				compact(&m, &s, prng_below(&dice, 8) == 0);
			if (prng_below(&dice, 4) == 0)
				store_and_load(&m);
			for (unsigned i = 0; i < 60; i++)
				check_search(&m, &s, model, prng_below(&dice, KEYS), (enum manifest_way)(i % 3), i % 2 == 0);
		}
		if (check_failures > 0)
			printf("# seed %" PRIu64 "\n", seed);
		manifest_fini(&m);
		storage_fini(&s);
	}
}

TEST(a_compaction_rewrites_only_the_pages_with_changes_and_a_search_reads_only_its_own)
{
	struct manifest m = { .pages = 0 };
	struct storage s = { .pages = 0 };
	struct manifest_row row;

	for (size_t i = 0; i < KEYS; i++)
		put(&m, i, 1);
	CHECK(manifest_weigh(&m));
	CHECK_INT(compact(&m, &s, false), 25);
	put(&m, 200, 2);
	s.fails = true;
	CHECK_INT(manifest_find(&m, &(struct manifest_source){ read_page, &s }, (struct manifest_search){ "10/00", "10/00", MANIFEST_FROM }, &row), 0);
	CHECK_INT(manifest_compact(&m, &(struct manifest_source){ read_page, &s }, false), NO_PAGE);
	CHECK(m.pages == 25 && m.changes.n == 1);
	s.fails = false;
	CHECK_INT(compact(&m, &s, false), 1);
	s.reads = 0;
	CHECK_INT(manifest_find(&m, &(struct manifest_source){ read_page, &s }, (struct manifest_search){ "07x", "07x", MANIFEST_FROM }, &row), 0);
	CHECK(row.key == NULL && s.reads == 1);
	manifest_fini(&m);
	storage_fini(&s);
}

TEST(rows_that_every_commit_changes_cause_no_compaction_but_idle_ones_do)
{
	struct manifest m = { .pages = 0 };
	unsigned commits = 0;

	for (unsigned i = 1; i <= 1000; i++) {
		m.changed_bytes = 0;
		put(&m, 0, i);
		CHECK(!manifest_weigh(&m));
	}
	for (m.changed_bytes = 0; !manifest_weigh(&m);)
		commits++;
	CHECK(commits >= 60 && commits <= 64); /* 1 MiB, in rows of 16 KiB */
	manifest_fini(&m);
}

TEST(the_format_stays_and_no_part_of_it_passes_for_a_manifest_with_these_rows)
{
	struct manifest m = { .head = { 1, 13, 2, { 3, 4, 5, 6, "0123456789abcdef0123456789abcdef" }, 7, 8 } }, read;
	struct buf raw = { 0 }, text = { 0 };

	MEM_PUSH(m.page, m.pages, (struct manifest_page){ mem_str("a"), mem_str("page/rows-1"), .bytes = 9 });
	manifest_put(&m, &(struct manifest_row){ "b", .head = ITEM_EMPTY });
	manifest_put(&m, &(struct manifest_row){ "c", .is_deleted = true });
	manifest_put(&m, &(struct manifest_row){ "d", ITEM_EMPTY, false, "d-1-2", 10, 11, 12 });
	manifest_encode(&m, &raw);
	golden_line(&text, "manifest", buf_view(&raw));
	CHECK(golden_same("t/golden/archive-manifest-v11.txt", &text));
	CHECK(manifest_decode(buf_view(&raw), &read) && read.changes.n == 3 && row_list_at(&read.changes, 2).sum == 12);
	CHECK(heartbeat_equals(&read.head.heartbeat, &m.head.heartbeat) && read.head.swept == 7);
	manifest_fini(&read);
	for (size_t n = 0; n < raw.n; n++) {
		CHECK(!manifest_decode((struct bytes){ raw.p, n }, &read) || read.changes.n < 3);
		manifest_fini(&read);
	}
	manifest_fini(&m);
	buf_fini(&raw);
	buf_fini(&text);
}

CHECK_MAIN(X(every_search_agrees_with_an_array) X(a_compaction_rewrites_only_the_pages_with_changes_and_a_search_reads_only_its_own)
           X(rows_that_every_commit_changes_cause_no_compaction_but_idle_ones_do)
           X(the_format_stays_and_no_part_of_it_passes_for_a_manifest_with_these_rows))
