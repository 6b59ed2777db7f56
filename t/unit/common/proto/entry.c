#include "proto/entry.h"

#include "check.h"
#include "golden.h"

#define TEXT(s) { (const uint8_t *)(s), sizeof(s) - 1 }

static const struct entry_row put = { .flags = ENTRY_ROW_PUT, .key = TEXT("key-1"), .image = TEXT("image") };
static const struct entry_row put_old = { .flags = ENTRY_ROW_PUT | ENTRY_ROW_OLD, .key = TEXT("key-2"), .image = TEXT("new"),
	.old = TEXT("old") };
static const struct entry_row del = { .flags = ENTRY_ROW_DELETE, .key = TEXT("key-3") };
static const struct entry_row del_old = { .flags = ENTRY_ROW_DELETE | ENTRY_ROW_OLD, .key = TEXT("key-4"), .old = TEXT("was") };
static const struct entry_row expired = { .flags = ENTRY_ROW_DELETE | ENTRY_ROW_EXPIRED, .key = TEXT("key-5") };
static const struct entry_row locked = { .flags = ENTRY_ROW_PUT | ENTRY_ROW_LOCK, .key = TEXT("key-5"), .image = TEXT("as it was"),
	.lock = TEXT("lock") };
static const struct entry_member members[] = { { 1, 1 }, { 2, 1 }, { 7, 2 } };

#define STAMP 0x0005f00dcafe1234u

static void all_kinds(struct buf *out)
{
	entry_put_write(out, STAMP, 4);
	entry_put_row(out, &put);
	entry_put_row(out, &put_old);
	entry_put_row(out, &del);
	entry_put_row(out, &del_old);
}

TEST(bytes_are_golden)
{
	struct buf text = { 0 }, b = { 0 }, json = { 0 };
	struct entry_hash h = { { 0 } };

	entry_put_noop(&b, STAMP);
	entry_stamp(&b, 0x2000003, 0x1000001);
	golden_line(&text, "noop", buf_view(&b));
	entry_hash_next(&h, 1, buf_view(&b));
	golden_line(&text, "hash-1", (struct bytes){ h.b, sizeof h.b });
	buf_clear(&b);
	all_kinds(&b);
	entry_stamp(&b, 0x2000003, 0);
	golden_line(&text, "write", buf_view(&b));
	entry_hash_next(&h, 2, buf_view(&b));
	golden_line(&text, "hash-2", (struct bytes){ h.b, sizeof h.b });
	entry_json(buf_view(&b), &json);
	buf_fmt(&text, "json %.*s\n", (int)json.n, (char *)json.p);
	buf_clear(&b);
	entry_put_config(&b, STAMP, members, 3);
	golden_line(&text, "config", buf_view(&b));
	buf_clear(&json);
	entry_json(buf_view(&b), &json);
	buf_fmt(&text, "json %.*s\n", (int)json.n, (char *)json.p);
	buf_clear(&b);
	entry_put_write(&b, STAMP, 1);
	entry_put_row(&b, &expired);
	golden_line(&text, "expired", buf_view(&b));
	buf_clear(&json);
	entry_json(buf_view(&b), &json);
	buf_fmt(&text, "json %.*s\n", (int)json.n, (char *)json.p);
	buf_clear(&b);
	buf_clear(&json);
	entry_put_write(&b, STAMP, 1);
	entry_put_row(&b, &locked);
	golden_line(&text, "locked", buf_view(&b));
	entry_json(buf_view(&b), &json);
	buf_fmt(&text, "json %.*s\n", (int)json.n, (char *)json.p);
	buf_clear(&b);
	buf_clear(&json);
	entry_put_barrier(&b, STAMP);
	golden_line(&text, "barrier", buf_view(&b));
	entry_json(buf_view(&b), &json);
	buf_fmt(&text, "json %.*s\n", (int)json.n, (char *)json.p);
	buf_clear(&b);
	buf_clear(&json);
	entry_put_split(&b, STAMP, 9, BYTES_LIT("key-5"), BYTES_LIT("key-7"), members, 3);
	golden_line(&text, "split", buf_view(&b));
	entry_json(buf_view(&b), &json);
	buf_fmt(&text, "json %.*s\n", (int)json.n, (char *)json.p);
	CHECK(golden_same("t/golden/entry-v1.txt", &text));
	buf_fini(&text);
	buf_fini(&b);
	buf_fini(&json);
}

TEST(what_was_put_is_got)
{
	struct buf b = { 0 };
	struct entry e;
	struct entry_row row;
	struct bytes rest;

	all_kinds(&b);
	CHECK(entry_get(buf_view(&b), &e));
	CHECK(e.type == ENTRY_WRITE && e.timestamp == STAMP && e.nrows == 4);
	rest = e.rows;
	CHECK(entry_row_next(&rest, &row) && row.flags == ENTRY_ROW_PUT && bytes_is(row.key, "key-1") && bytes_is(row.image, "image"));
	CHECK(entry_row_next(&rest, &row) && bytes_is(row.image, "new") && bytes_is(row.old, "old"));
	CHECK(entry_row_next(&rest, &row) && row.flags == ENTRY_ROW_DELETE && row.image.n == 0 && row.old.n == 0);
	CHECK(entry_row_next(&rest, &row) && bytes_is(row.old, "was"));
	CHECK(!entry_row_next(&rest, &row));
	buf_clear(&b);
	entry_put_write(&b, 9, 1);
	entry_put_row(&b, &expired);
	CHECK(entry_get(buf_view(&b), &e) && e.nrows == 1);
	rest = e.rows;
	CHECK(entry_row_next(&rest, &row) && row.flags == (ENTRY_ROW_DELETE | ENTRY_ROW_EXPIRED) && bytes_is(row.key, "key-5"));
	buf_clear(&b);
	entry_put_write(&b, STAMP, 1);
	entry_put_row(&b, &locked);
	CHECK(entry_get(buf_view(&b), &e));
	rest = e.rows;
	CHECK(entry_row_next(&rest, &row) && bytes_is(row.image, "as it was") && bytes_is(row.lock, "lock"));
	CHECK(!entry_row_next(&rest, &row));
	buf_clear(&b);
	entry_put_config(&b, 9, members, 3);
	CHECK(entry_get(buf_view(&b), &e) && e.type == ENTRY_CONFIG && e.nmembers == 3);
	CHECK(e.member[2].replica == 7 && e.member[2].role == 2);
	entry_stamp(&b, 7, 6);
	CHECK(entry_get(buf_view(&b), &e) && e.origin == 7 && e.before == 7 && e.nmembers == 3);
	buf_clear(&b);
	entry_put_noop(&b, 10);
	CHECK(entry_get(buf_view(&b), &e) && e.type == ENTRY_NOOP && e.timestamp == 10 && e.origin == 0 && e.before == 0);
	entry_stamp(&b, 7, 6);
	CHECK(entry_get(buf_view(&b), &e) && e.timestamp == 10 && e.origin == 7 && e.before == 6);
	buf_clear(&b);
	entry_put_barrier(&b, 11);
	entry_stamp(&b, 7, 6);
	CHECK(entry_get(buf_view(&b), &e) && e.type == ENTRY_BARRIER && e.timestamp == 11 && e.origin == 7 && e.before == 7);
	buf_fini(&b);
}

TEST(rows_may_be_counted_when_they_are_there)
{
	static const uint32_t counts[] = { 1, 127, 128, ENTRY_ROWS_MAX };
	struct buf b = { 0 }, around = { 0 };
	struct entry e;

	for (size_t i = 0; i < sizeof counts / sizeof *counts; i++) {
		buf_clear(&b);
		buf_clear(&around);
		entry_put_write(&b, STAMP, counts[i]);
		buf_put(&around, "what is here is written over!", ENTRY_WRITE_ROOM);
		for (uint32_t n = 0; n < counts[i]; n++) {
			entry_put_row(&b, &put);
			entry_put_row(&around, &put);
		}
		CHECK(bytes_eq(buf_view(&b), entry_write_around(&around, STAMP, 0, counts[i])));
		CHECK(entry_get(buf_view(&b), &e) && e.nrows == counts[i]);
	}
	buf_fini(&b);
	buf_fini(&around);
}

TEST(shortened_or_lengthened_is_refused)
{
	struct buf b = { 0 };
	struct entry e;

	all_kinds(&b);
	for (size_t n = 0; n < b.n; n++)
		CHECK(!entry_get((struct bytes){ b.p, n }, &e));
	buf_u8(&b, 0);
	CHECK(!entry_get(buf_view(&b), &e));
	buf_clear(&b);
	entry_put_config(&b, 9, members, 3);
	for (size_t n = 0; n < b.n; n++)
		CHECK(!entry_get((struct bytes){ b.p, n }, &e));
	buf_fini(&b);
}

static bool refused(struct bytes head, struct bytes rest)
{
	struct buf b = { 0 };
	struct entry e;
	bool got;

	buf_bytes(&b, head);
	buf_u64(&b, STAMP);
	buf_u64(&b, 1);
	buf_bytes(&b, rest);
	got = entry_get(buf_view(&b), &e);
	buf_fini(&b);
	return !got;
}

TEST(malformed_is_refused)
{
	CHECK(!refused(BYTES_LIT("\1\1"), BYTES_LIT("12345678")));
	CHECK(refused(BYTES_LIT("\1\1"), BYTES_LIT("")));                /* not what stands before it */
	CHECK(refused(BYTES_LIT("\2\1"), BYTES_LIT("12345678")));        /* version */
	CHECK(!refused(BYTES_LIT("\1\5"), BYTES_LIT("")));
	CHECK(refused(BYTES_LIT("\1\5"), BYTES_LIT("1")));               /* more than a barrier has */
	CHECK(!refused(BYTES_LIT("\1\6"), BYTES_LIT("12345678\1k\0\1\1\0\0\0\1")));
	CHECK(refused(BYTES_LIT("\1\6"), BYTES_LIT("\0\0\0\0\0\0\0\0\1k\0\1\1\0\0\0\1")));         /* no child */
	CHECK(refused(BYTES_LIT("\1\6"), BYTES_LIT("12345678\0\0\1\1\0\0\0\1")));                       /* no key */
	CHECK(refused(BYTES_LIT("\1\6"), BYTES_LIT("12345678\1k\0\0")));                                 /* no members */
	for (char type = 4; type < 12; type++)                           /* reserved */
		CHECK(type == ENTRY_BARRIER || refused((struct bytes){ (const uint8_t[]){ 1, (uint8_t)type }, 2 }, BYTES_LIT("")));
	CHECK(refused(BYTES_LIT("\1\0"), BYTES_LIT("")));
	CHECK(!refused(BYTES_LIT("\1\2"), BYTES_LIT("\1\2\1k")));
	CHECK(refused(BYTES_LIT("\1\2"), BYTES_LIT("\0")));              /* no rows */
	CHECK(refused(BYTES_LIT("\1\2"), BYTES_LIT("\x65")));            /* 101 rows */
	CHECK(refused(BYTES_LIT("\1\2"), BYTES_LIT("\1\2\0")));          /* empty key */
	CHECK(refused(BYTES_LIT("\1\2"), BYTES_LIT("\1\3\1k\1i")));      /* put and delete */
	CHECK(refused(BYTES_LIT("\1\2"), BYTES_LIT("\1\1\1k\0")));       /* put of nothing */
	CHECK(!refused(BYTES_LIT("\1\2"), BYTES_LIT("\1\x11\1k\1i\1l")));
	CHECK(refused(BYTES_LIT("\1\2"), BYTES_LIT("\1\x11\1k\1i\0"))); /* an empty lock */
	CHECK(refused(BYTES_LIT("\1\2"), BYTES_LIT("\1\x12\1k\1l")));   /* a lock on nothing */
	CHECK(refused(BYTES_LIT("\1\2"), BYTES_LIT("\1\6\1k\0")));       /* old image of nothing */
	CHECK(refused(BYTES_LIT("\1\2"), BYTES_LIT("\1\x12\1k")));       /* unknown flag */
	CHECK(refused(BYTES_LIT("\1\2"), BYTES_LIT("\1\x09\1k\1i")));   /* a put by time to live */
	CHECK(refused(BYTES_LIT("\1\3"), BYTES_LIT("\0")));              /* no members */
	CHECK(refused(BYTES_LIT("\1\3"), BYTES_LIT("\2\1\0\0\0\1\1\0\0\0\1")));    /* one twice */
	CHECK(!refused(BYTES_LIT("\1\3"), BYTES_LIT("\2\1\0\0\0\1\2\0\0\0\1")));
}

TEST(hash_depends_on_slot_and_history)
{
	struct entry_hash a = { { 0 } }, b = { { 0 } }, c = { { 1 } };
	struct bytes raw = BYTES_LIT("\1\1\0\0\0\0\0\0\0\0");

	entry_hash_next(&a, 1, raw);
	entry_hash_next(&b, 2, raw);
	entry_hash_next(&c, 1, raw);
	CHECK(memcmp(&a, &b, sizeof a) != 0 && memcmp(&a, &c, sizeof a) != 0 && memcmp(&b, &c, sizeof a) != 0);
}

static struct bytes put_of_size(struct buf *b, size_t n, uint64_t commit)
{
	uint8_t image[600];
	struct bytes raw;

	for (size_t i = 0; i < n; i++)
		image[i] = (uint8_t)i;
	buf_room(b, ENTRY_WRITE_ROOM);
	b->n = ENTRY_WRITE_ROOM;
	entry_put_row(b, &(struct entry_row){ .flags = ENTRY_ROW_PUT, .key = TEXT("k"), .image = { image, n } });
	raw = entry_write_around(b, STAMP, commit, 1);
	entry_prefer_gmac(b, raw);
	return raw;
}

TEST(every_bit_of_version_3_counts_for_the_hash)
{
	struct buf b = { 0 }, text = { 0 };
	struct entry_hash h = { { 0 } };
	struct bytes raw;
	struct entry e;

	CHECK_INT(put_of_size(&b, 100, 0).p[0], ENTRY_VERSION);
	CHECK_INT(put_of_size(&b, 600, 1).p[0], ENTRY_VERSION_COMMIT);
	raw = put_of_size(&b, 600, 0);
	CHECK(entry_get(raw, &e) && e.type == ENTRY_WRITE && e.nrows == 1 && e.commit == 0);
	entry_hash_next(&h, 7, raw);
	golden_line(&text, "write", raw);
	golden_line(&text, "hash-7", (struct bytes){ h.b, sizeof h.b });
	CHECK(golden_same("t/golden/entry-v3.txt", &text));
	for (size_t bit = 8 * (b.n - raw.n); bit < 8 * b.n; bit++) {
		struct entry_hash other = { { 0 } };

		b.p[bit / 8] ^= 1u << bit % 8;
		entry_hash_next(&other, 7, raw);
		CHECK(memcmp(&h, &other, sizeof h) != 0);
		b.p[bit / 8] ^= 1u << bit % 8;
	}
	CHECK(refused(BYTES_LIT("\3\5"), BYTES_NONE)); /* only a WRITE */
	buf_fini(&b);
	buf_fini(&text);
}

TEST(a_commit_timestamp_makes_version_2)
{
	struct buf b = { 0 }, text = { 0 }, json = { 0 };
	struct bytes raw;
	struct entry e;
	uint8_t *p;

	buf_room(&b, ENTRY_WRITE_ROOM);
	b.n = ENTRY_WRITE_ROOM;
	entry_put_row(&b, &put);
	raw = entry_write_around(&b, STAMP, STAMP - 1, 1);
	golden_line(&text, "commit", raw);
	entry_json(raw, &json);
	buf_fmt(&text, "json %.*s\n", (int)json.n, (char *)json.p);
	CHECK(golden_same("t/golden/entry-v2.txt", &text));
	CHECK(entry_get(raw, &e) && e.type == ENTRY_WRITE && e.timestamp == STAMP && e.commit == STAMP - 1 && e.nrows == 1);
	p = b.p + (raw.p - b.p);
	store_u64(p + 18, STAMP);
	CHECK(!entry_get(raw, &e));
	store_u64(p + 18, 0);
	CHECK(!entry_get(raw, &e));
	store_u64(p + 18, 1);
	p[1] = ENTRY_BARRIER;
	CHECK(!entry_get((struct bytes){ p, 26 }, &e));
	buf_fini(&b);
	buf_fini(&text);
	buf_fini(&json);
}

TEST(rows_of_global_tables_have_versions)
{
	const struct entry_row rows[] = {
		{ .flags = ENTRY_ROW_PUT | ENTRY_ROW_VERSIONED, .key = TEXT("ours"), .image = TEXT("image"), .region = 7 },
		{ .flags = ENTRY_ROW_DELETE | ENTRY_ROW_VERSIONED, .key = TEXT("theirs"), .version_us = STAMP - 1, .region = 8 },
		{ .flags = ENTRY_ROW_DELETE | ENTRY_ROW_SWEPT, .key = TEXT("swept") },
	};
	const struct item_version versions[] = { { STAMP, 7, false }, { STAMP - 1, 8, true }, { 0, 0, false } };
	struct buf b = { 0 }, text = { 0 }, json = { 0 };
	struct entry_row row;
	struct entry e;

	entry_put_write(&b, STAMP, 3);
	for (size_t i = 0; i < 3; i++)
		entry_put_row(&b, &rows[i]);
	golden_line(&text, "versions", buf_view(&b));
	entry_json(buf_view(&b), &json);
	buf_fmt(&text, "json %.*s\n", BYTES_ARG(json));
	CHECK(golden_same("t/golden/entry-versions.txt", &text));
	CHECK(entry_get(buf_view(&b), &e));
	for (size_t i = 0; i < 3; i++)
		CHECK(entry_row_next(&e.rows, &row) && item_version_cmp(entry_row_version(&e, &row), versions[i]) == 0);
	store_u64(b.p + 2, STAMP - 1);
	CHECK(!entry_get(buf_view(&b), &e));                                       /* not later than a version */
	CHECK(refused(BYTES_LIT("\1\2"), BYTES_LIT("\1\x22\1k\0")));               /* no region */
	CHECK(refused(BYTES_LIT("\1\2"), BYTES_LIT("\1\x41\1k\1i")));              /* a put that sweeps */
	CHECK(refused(BYTES_LIT("\1\2"), BYTES_LIT("\1\x62\1k\0\1\0\0\0")));       /* a sweep with a version */
	buf_fini(&b);
	buf_fini(&text);
	buf_fini(&json);
}

TEST(only_some_rows_are_of_items)
{
	struct entry_row row = { .flags = ENTRY_ROW_DELETE | ENTRY_ROW_VERSIONED, .key = TEXT("a hash, 16 bytes\1k\0\1") };

	CHECK(entry_row_is_item(&row));
	row.flags = ENTRY_ROW_DELETE | ENTRY_ROW_SWEPT;
	CHECK(!entry_row_is_item(&row));
	CHECK(!entry_row_is_item(&(struct entry_row){ .flags = ENTRY_ROW_DELETE, .key = TEXT("\0g") }));
	CHECK(!entry_row_is_item(&(struct entry_row){ .flags = ENTRY_ROW_DELETE, .key = TEXT("a hash, 16 bytes\1k\0\1\x81") }));
}

CHECK_MAIN(X(every_bit_of_version_3_counts_for_the_hash)
	X(a_commit_timestamp_makes_version_2) X(bytes_are_golden) X(what_was_put_is_got) X(rows_may_be_counted_when_they_are_there) X(shortened_or_lengthened_is_refused) X(malformed_is_refused)
           X(hash_depends_on_slot_and_history) X(rows_of_global_tables_have_versions) X(only_some_rows_are_of_items))
