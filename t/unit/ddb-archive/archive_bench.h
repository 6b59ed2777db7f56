/*
 * archive_bench: a repository in a new directory, and made-up archives in it: of the partitions 7 and 8 of table 5, whose key is pk, an S.
 * Slots follow each other, and the entry of slot n has the time 1000 n.
 * The archive has format 1, unless bench.cluster.level is FORMAT_LEVEL_MANIFEST; bench_open_at sets that.
 */
#ifndef T_ARCHIVE_BENCH_H
#define T_ARCHIVE_BENCH_H

#include <assert.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "check.h"
#include "cmd/ddb-archive/folder/folder.h"
#include "cmd/ddb-archive/folder/rows.h"
#include "cmd/ddb-archive/folder/tables.h"
#include "cmd/ddb-archive/folder/upload.h"
#include "cmd/ddb-archive/format/chain.h"
#include "cmd/ddb-archive/format/object.h"
#include "cmd/ddb-archive/pitr/tx_outcome.h"
#include "cmd/ddb-archive/pitr/pitr.h"
#include "data/attr.h"
#include "data/lineage.h"
#include "data/tx_lock.h"
#include "proto/entry.h"
#include "proto/format_level.h"
#include "base/exit.h"
#include "base/file.h"
#include "json/item_json.h"
#include "base/log.h"
#include "base/mem.h"

#define TABLE 5u
#define BENCH_LOG "t/%016x/g/%016" PRIx64 "/log/%016" PRIx64        /* TABLE, a partition, the first slot */
#define BENCH_SNAPSHOT "t/%016x/g/%016" PRIx64 "/snap/%016" PRIx64  /* likewise; "/00000000" or "/end" follows */

static uint64_t bench_group = 7;                 /* the partition that is meant */
static bool bench_begins;                        /* snapshots have nothing before them */
static uint64_t bench_previous;                  /* the slot of the snapshot before the next one */
static char bench_dir[] = "/tmp/ddb-archive.XXXXXX";
static struct archive_bounds bench_bounds;
static char bench_why[ARCHIVE_WHY_MAX];
static struct archive bench = { .why = bench_why, .bounds = &bench_bounds, .id = "000102030405060708090a0b0c0d0e0f" };

static inline void bench_open(void)
{
	struct buf why = { 0 };
	char *url;

	memcpy(strrchr(bench_dir, '.') + 1, "XXXXXX", 6);
	if (mkdtemp(bench_dir) == NULL)
		abort();
	url = mem_fmt("dir:%s/a", bench_dir);
	bench.repo = repo_open(&(struct repo_options){ .url = url }, &why);
	assert(bench.repo != NULL);
	bench.folders = folder_set_new();
	memcpy(bench.timeline, bench.id, sizeof bench.id);
	bench_why[0] = '\0';
	log_limit(LOG_LEVEL_ERR);
	free(url);
}

static inline void bench_open_at(unsigned level)
{
	bench.cluster.level = level;
	bench_open();
}

/* Runs the statement that follows in a new archive of format 1, and in one with a manifest. */
#define BENCH_IN_BOTH_FORMATS \
	for (unsigned level_ = FORMAT_LEVEL_MANIFEST - 1; level_ <= FORMAT_LEVEL_MANIFEST ? bench_open_at(level_), true : (bench.cluster.level = 0); \
	     bench_close(), level_++)

static inline void bench_close(void)
{
	char *remove = mem_fmt("rm -rf %s", bench_dir);

	folder_set_free(bench.folders);
	repo_close(bench.repo);
	CHECK(system(remove) == 0);
	free(remove);
}

static inline struct chain chain_of_bench(void)
{
	struct chain c;

	CHECK_INT(chain_load(&bench, TABLE, bench_group, 0, &c), 0);
	return c;
}

static inline int enter_chain_of_bench(struct archive *a, void *c)
{
	int code = chain_check(a, c, false);

	return code == 0 ? chain_enter(a, c) : code;
}

/* Commit what was staged with this result.  A chain that has been overtaken goes on where the archive ends. */
static inline int commit_chain(struct chain *c, int code)
{
	if (code == 0)
		code = folder_commit(&bench, enter_chain_of_bench, c);
	chain_settle(c);
	return code == CHAIN_OUTDATED ? chain_load(&bench, c->table, c->group, c->first, c) : code;
}

static inline int chain_append(struct archive *a, struct chain *c, struct bytes entries)
{
	return commit_chain(c, chain_add_entries(a, c, entries));
}

static inline int chain_append_gap(struct archive *a, struct chain *c, uint64_t slot, uint64_t after)
{
	return commit_chain(c, chain_add_gap(a, c, slot, after));
}

/* {pk: key, v: number} */
static inline void item_of(struct item_build *b, const char *key, uint64_t v)
{
	item_build_reset(b);
	item_build_item(b);
	attr_put_str(b, "pk", key);
	attr_put_u64(b, "v", v);
	item_build_close(b);
}

static inline void key_of(struct bytes item, struct buf *out)
{
	struct key_schema s = { .part = { { BYTES_LIT("pk"), ITEM_S } }, .n = 1, .hash_n = 1 };
	struct key_hasher *h = key_hasher_new();
	size_t part;
	enum key_result r = key_of_item(out, h, &s, item, &part);

	assert(r == KEY_OK);
	key_hasher_free(h);
}

/* Append the entry of a slot to a list; v = 0 deletes the item, and key = NULL makes an entry without rows. */
static inline void add_entry(struct buf *list, uint64_t slot, const char *key, uint64_t v)
{
	struct buf e = { 0 }, k = { 0 };
	struct item_build b;

	item_build_init(&b);
	if (key == NULL) {
		entry_put_noop(&e, slot * 1000);
	} else {
		item_of(&b, key, v);
		key_of(item_build_view(&b), &k);
		entry_put_write(&e, slot * 1000, 1);
		entry_put_row(&e, &(struct entry_row){ .flags = v > 0 ? ENTRY_ROW_PUT : ENTRY_ROW_DELETE, .key = buf_view(&k),
			.image = v > 0 ? item_build_view(&b) : BYTES_NONE });
	}
	buf_lenbytes(list, buf_view(&e));
	item_build_fini(&b);
	buf_fini(&e);
	buf_fini(&k);
}

/* An entry that locks the item "b", which does not exist. */
static inline void add_lock_of_b(struct buf *list, uint64_t slot)
{
	static const uint8_t id[TX_LOCK_TXID_N] = { 1 };
	struct buf e = { 0 }, key = { 0 }, lock = { 0 };
	struct item_build b;

	item_build_init(&b);
	item_of(&b, "b", 1);
	key_of(item_build_view(&b), &key);
	tx_lock_put(&lock, &(struct tx_lock){ { id, sizeof id }, 1, BYTES_LIT("k"), 1, TX_LOCK_PUT, false, item_build_view(&b) });
	entry_put_write(&e, slot * 1000, 1);
	entry_put_row(&e, &(struct entry_row){ ENTRY_ROW_PUT | ENTRY_ROW_LOCK, buf_view(&key), ITEM_EMPTY, .lock = buf_view(&lock) });
	buf_lenbytes(list, buf_view(&e));
	item_build_fini(&b);
	buf_fini(&e);
	buf_fini(&key);
	buf_fini(&lock);
}

/* Entries of some slots, each of which gives the item "a" its slot as v. */
static inline void add_entries(struct buf *list, uint64_t first, uint64_t last)
{
	for (uint64_t slot = first; slot <= last; slot++)
		add_entry(list, slot, "a", slot);
}

/* --- rows --------------------------------------------------------------------------------------------------------- */

static inline int bench_enter_edit(struct archive *a, void *arg)
{
	const struct row_list *rows = arg;
	int code = 0;

	if (bench.cluster.level >= FORMAT_LEVEL_MANIFEST && rows_get(a, NULL, COVERAGE_KEY, (uint64_t)TABLE) == DDB_EXIT_NEGATIVE)
		code = tables_put(a, &(struct coverage){ .table = TABLE });
	for (size_t i = 0; i < rows->n && code == 0; i++) {
		struct manifest_row row = row_list_at(rows, i);

		code = row.object != NULL ? upload_enter(a, &row) : rows_put(a, &row);
	}
	return code;
}

/* Commit these rows, and one for the table if it has none.  The list is empty afterwards. */
static inline void bench_enter(struct row_list *rows)
{
	CHECK_INT(folder_commit(&bench, bench_enter_edit, rows), 0);
	row_list_fini(rows);
}

/* Add a row to the list, and store its object if it has one.  Takes ownership of key. */
static inline void bench_stage(struct row_list *rows, char *key, const struct item_build *head, bool has_object, struct bytes data)
{
	struct buf raw = { 0 };

	object_make(head, data, &raw);
	if (has_object)
		CHECK_INT(upload_store(&bench, &(struct upload){ key, item_build_view(head), buf_view(&raw), 0 }, rows), 0);
	else
		row_list_put(rows, &(struct manifest_row){ .key = key, .head = item_build_view(head) });
	buf_fini(&raw);
	free(key);
}

static inline void bench_head(struct item_build *b)
{
	item_build_reset(b);
	item_build_item(b);
	attr_put_u64(b, "Table", TABLE);
	attr_put_u64(b, "Group", bench_group);
}

/* A whole snapshot with one item, or none (NULL). */
static inline void put_snapshot(uint64_t slot, uint64_t time, const char *key, uint64_t v)
{
	struct row_list rows = { .n = 0 };
	struct buf items = { 0 };
	struct item_build b;
	uint64_t bytes = 0;

	item_build_init(&b);
	if (key != NULL) {
		item_of(&b, key, v);
		buf_lenbytes(&items, item_build_view(&b));
		bench_head(&b);
		attr_put_u64(&b, "Slot", slot);
		attr_put_u64(&b, "Number", 1);
		item_build_close(&b);
		bench_stage(&rows, mem_fmt(BENCH_SNAPSHOT "/00000000", TABLE, bench_group, slot), &b, true, buf_view(&items));
		bytes = rows.n > 0 ? row_list_at(&rows, 0).bytes : 0;
	}
	bench_head(&b);
	attr_put_u64(&b, "Slot", slot);
	attr_put_u64(&b, "Time", time);
	attr_put_u64(&b, "Parts", key != NULL);
	attr_put_u64(&b, "Items", key != NULL);
	attr_put_u64(&b, "Bytes", bytes);
	attr_put_u64(&b, "Begins", bench_begins);
	attr_put_u64(&b, "Previous", bench_previous);
	item_build_close(&b);
	bench_stage(&rows, mem_fmt(BENCH_SNAPSHOT "/end", TABLE, bench_group, slot), &b, false, BYTES_NONE);
	bench_enter(&rows);
	item_build_fini(&b);
	buf_fini(&items);
}

static inline void bench_segment(uint64_t first, uint64_t last, uint64_t first_time, uint64_t last_time, struct bytes entries, bool has_rows)
{
	static const uint8_t unknown[OBJECT_SUM_BYTES];
	bool has_object = has_rows || bench.cluster.level < FORMAT_LEVEL_MANIFEST;
	struct row_list rows = { .n = 0 };
	struct item_build b;

	item_build_init(&b);
	bench_head(&b);
	attr_put_u64(&b, "First", first);
	attr_put_u64(&b, "Last", last);
	attr_put_u64(&b, "Whole", entries.n > 0 ? 1 : last + 1);
	attr_put_u64(&b, "FirstTime", first_time);
	attr_put_u64(&b, "LastTime", last_time);
	if (has_object)
		item_build_name(&b, BYTES_LIT("Before")), item_build_b(&b, (struct bytes){ unknown, sizeof unknown });
	else if (entries.n > 0)
		item_build_name(&b, BYTES_LIT("Entries")), item_build_b(&b, entries);
	item_build_close(&b);
	bench_stage(&rows, mem_fmt(BENCH_LOG, TABLE, bench_group, first), &b, has_object, entries);
	bench_enter(&rows);
	item_build_fini(&b);
}

/* A segment with the entries of a list, which is empty afterwards.  This does not use chain.h, so it may leave a hole or overlap. */
static inline void put_segment(uint64_t first, struct buf *list)
{
	uint64_t n = 0, first_time = 0;
	struct entry e = { .timestamp = 0 };
	bool has_rows = false;

	for (struct cur c = cur_of(buf_view(list)); !cur_done(&c) && entry_get(cur_lenbytes(&c), &e); n++) {
		first_time = n == 0 ? e.timestamp : first_time;
		has_rows |= e.type == ENTRY_WRITE;
	}
	bench_segment(first, first + n - 1, first_time, e.timestamp, buf_view(list), has_rows);
	buf_fini(list);
}

/* A segment with the entries of add_entries. */
static inline void put_slots(uint64_t first, uint64_t last)
{
	struct buf list = { 0 };

	add_entries(&list, first, last);
	put_segment(first, &list);
}

/* These slots were never archived, and their entries are later than `after`. */
static inline void put_gap(uint64_t first, uint64_t last, uint64_t after)
{
	bench_segment(first, last, after, after, BYTES_NONE, false);
}

/* The head of the definition of table "t".  Partition 8 has the keys from `middle` on; if that is empty, both have all keys.  split may be NULL. */
static inline void bench_definition(struct item_build *head, struct bytes middle, const struct lineage *split)
{
	struct item_build d;

	item_build_init(&d);
	item_build_item(&d);
	attr_put_u64(&d, "Id", TABLE);
	attr_put_u64(&d, "Version", 1 + (split != NULL));
	attr_put_u64(&d, "Schema", 1);
	attr_put_str(&d, "TableName", "t");
	attr_put_str(&d, "TableArn", "arn");
	table_put_status(&d, TABLE_ACTIVE);
	table_put_billing(&d, true);
	for (size_t i = 0; i < 2; i++) {
		attr_put_open(&d, i == 0 ? "AttributeDefinitions" : "KeySchema", ITEM_L);
		item_build_open(&d, ITEM_M);
		attr_put_str(&d, "AttributeName", "pk");
		attr_put_str(&d, i == 0 ? "AttributeType" : "KeyType", i == 0 ? "S" : "HASH");
		item_build_close(&d);
		item_build_close(&d);
	}
	if (split != NULL)
		lineage_put(&d, BYTES_NONE, split);
	item_build_close(&d);
	item_build_init(head);
	item_build_item(head);
	attr_put_str(head, "TableName", "t");
	attr_put_u64(head, "Table", TABLE);
	item_build_name(head, BYTES_LIT("Definition")), item_build_b(head, item_build_view(&d));
	attr_put_open(head, "Partitions", ITEM_L);
	for (uint64_t group = 7; group <= 8; group++) {
		item_build_open(head, ITEM_M);
		attr_put_u64(head, "Group", group);
		item_build_name(head, BYTES_LIT("Low")), item_build_b(head, group == 8 ? middle : BYTES_NONE);
		item_build_name(head, BYTES_LIT("High")), item_build_b(head, group == 7 ? middle : BYTES_NONE);
		item_build_close(head);
	}
	item_build_close(head);
	item_build_close(head);
	item_build_fini(&d);
}

static inline void put_definition(struct bytes middle, const struct lineage *split)
{
	struct row_list rows = { .n = 0 };
	struct item_build head;

	bench_definition(&head, middle, split);
	bench_stage(&rows, mem_fmt("t/%016x/def/%016x", TABLE, 1u + (split != NULL)), &head, false, BYTES_NONE);
	bench_enter(&rows);
	item_build_fini(&head);
}

static inline int bench_coverage_edit(struct archive *a, void *arg)
{
	struct coverage *c = arg;

	c->table = TABLE;
	return tables_put(a, c);
}

static inline void put_coverage(struct coverage c)
{
	CHECK_INT(folder_commit(&bench, bench_coverage_edit, &c), 0);
}

/* The name in the repository of the object that the row with this key has.  Takes ownership of key; the caller frees the result. */
static inline char *bench_object(char *key)
{
	struct rows r = rows_begin(&bench, "%s", key);
	char *name;

	CHECK(rows_next(&r) && r.row.object != NULL);
	name = mem_fmt("%s/%s", bench.id, r.row.object != NULL ? r.row.object : "none");
	rows_end(&r);
	free(key);
	return name;
}

/* Delete that object, or replace it by nonsense.  A manifest keeps the row. */
static inline void bench_spoil(char *key, bool is_deleted)
{
	char *name = bench_object(key);

	CHECK_INT(repo_delete(bench.repo, name), REPO_OK);
	if (!is_deleted)
		CHECK_INT(repo_put(bench.repo, name, BYTES_LIT("ddb archive 1\nand nothing that makes sense, but more than a checksum")), REPO_OK);
	free(name);
}

/* --- restoring ---------------------------------------------------------------------------------------------------- */

static inline int print_item(void *arg, struct bytes item)
{
	struct value pk, v;
	struct num n;
	uint64_t u = 0;

	CHECK(item_get(item, BYTES_LIT("pk"), &pk) && item_get(item, BYTES_LIT("v"), &v) && item_value_num(v, &n) && num_to_u64(&n, &u));
	buf_fmt(arg, "%.*s=%" PRIu64 " ", (int)pk.body.n, (const char *)pk.body.p, u);
	return 0;
}

/* The items of the partition at a time, as "a=1 b=2 ", or the exit code.  Valid until the next call. */
static inline const char *items_at(uint64_t time)
{
	static char text[1000];
	struct item_build head;
	struct buf b = { 0 };
	struct pitr p;
	int code;

	bench_definition(&head, BYTES_NONE, NULL);
	CHECK(pitr_init(&p, item_build_view(&head)));
	code = pitr_items(&bench, &p, bench_group - 7, time, print_item, &b);
	pitr_fini(&p);
	item_build_fini(&head);
	if (code != 0) {
		buf_clear(&b);
		buf_fmt(&b, "exit %d", code);
	}
	snprintf(text, sizeof text, "%.*s", (int)b.n, (const char *)b.p);
	buf_fini(&b);
	return text;
}

/* What a command prints, in a home that has nothing but the name of the cluster. */
static inline int bench_run(int (*command)(int argc, char **argv), const char *option, const char *other, struct buf *out)
{
	struct cluster c = { .id = { 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15 } };
	char *repo = mem_fmt("--repo=dir:%s/a", bench_dir), *home = mem_fmt("--home=%s", bench_dir), *path = mem_fmt("%s/out", bench_dir);
	char *argv[] = { mem_str("command"), home, repo, mem_str(option), mem_str(other), NULL };
	int fd = open(path, O_RDWR | O_CREAT | O_TRUNC, 0600), before = dup(STDOUT_FILENO), code;

	cluster_set_region(&c, "here");
	cluster_add_node(&c, 1, "a", "a", "unix:a", 1);
	cluster_add_addr(&c.memds, "unix:m");
	cluster_add_addr(&c.autoadmin, "unix:d");
	cluster_add_addr(&c.router, "unix:r");
	CHECK_INT(cluster_save(bench_dir, &c), 0);
	fflush(stdout);
	dup2(fd, STDOUT_FILENO);
	code = command(5, argv);
	dup2(before, STDOUT_FILENO);
	CHECK_INT(file_read(path, out), 0);
	buf_u8(out, 0);
	close(before);
	close(fd);
	cluster_fini(&c);
	for (size_t i = 0; argv[i] != NULL; i++)
		free(argv[i]);
	free(path);
	return code;
}

#endif
