/*
 * archive_bench: a repository in a new directory, and made-up archives in it: of the partitions 7 and 8 of table 5, whose key is pk, an S.
 * Slots follow each other, and the entry of slot n has the time 1000 n.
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
#include "cmd/ddb-archive/format/chain.h"
#include "cmd/ddb-archive/pitr/tx_outcome.h"
#include "cmd/ddb-archive/pitr/pitr.h"
#include "data/attr.h"
#include "proto/entry.h"
#include "base/file.h"
#include "json/item_json.h"
#include "base/log.h"
#include "base/mem.h"

#define TABLE 5u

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

	CHECK_INT(chain_load(&bench, TABLE, bench_group, &c), 0);
	return c;
}

static inline int enter_chain_of_bench(struct archive *a, void *c)
{
	int code = chain_check(a, c);

	return code == 0 ? chain_enter(a, c) : code;
}

/* Commit what was staged with this result.  A chain that has been overtaken goes on where the archive ends. */
static inline int commit_chain(struct chain *c, int code)
{
	if (code == 0)
		code = folder_commit(&bench, enter_chain_of_bench, c);
	chain_settle(c);
	return code == CHAIN_OUTDATED ? chain_load_split(&bench, c->table, c->group, c->first, c) : code;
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

/* Entries of some slots, each of which gives the item "a" its slot as v. */
static inline void add_entries(struct buf *list, uint64_t first, uint64_t last)
{
	for (uint64_t slot = first; slot <= last; slot++)
		add_entry(list, slot, "a", slot);
}

/* A whole snapshot with one item, or none (NULL). */
static inline void put_snapshot(uint64_t slot, uint64_t time, const char *key, uint64_t v)
{
	char *group = archive_group(&bench, TABLE, bench_group), *part = mem_fmt("%s/snap/%016" PRIx64 "/00000000", group, slot);
	char *end = mem_fmt("%s/snap/%016" PRIx64 "/end", group, slot);
	struct buf items = { 0 }, raw = { 0 };
	struct item_build b;

	item_build_init(&b);
	if (key != NULL) {
		item_of(&b, key, v);
		buf_lenbytes(&items, item_build_view(&b));
	}
	item_build_reset(&b);
	item_build_item(&b);
	attr_put_u64(&b, "Slot", slot);
	attr_put_u64(&b, "Time", time);
	attr_put_u64(&b, "Parts", key != NULL);
	attr_put_u64(&b, "Begins", bench_begins);
	attr_put_u64(&b, "Previous", bench_previous);
	item_build_close(&b);
	object_make(&b, buf_view(&items), &raw);
	if (key != NULL)
		CHECK_INT(repo_put(bench.repo, part, buf_view(&raw)), REPO_OK);
	buf_clear(&raw);
	object_make(&b, BYTES_NONE, &raw);
	CHECK_INT(repo_put(bench.repo, end, buf_view(&raw)), REPO_OK);
	item_build_fini(&b);
	buf_fini(&items);
	buf_fini(&raw);
	free(group);
	free(part);
	free(end);
}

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
	uint64_t group[] = { 7, 8 };
	struct bytes none[] = { BYTES_NONE, BYTES_NONE };
	struct pitr p = { .table = { .id = TABLE, .name = BYTES_LIT("t"), .key = { .part = { { BYTES_LIT("pk"), ITEM_S } }, .n = 1, .hash_n = 1 } },
		.group = group, .low = none, .high = none, .groups = 2, .committed = tx_outcome_new(true) };
	struct buf b = { 0 };
	int code = pitr_items(&bench, &p, bench_group - 7, time, print_item, &b);

	tx_outcome_free(p.committed);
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
