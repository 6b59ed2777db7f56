/* store_runs: rows, meta, cursors, snapshots, installation, merging, and stores of earlier versions. */
#include "cmd/ddb-node/disk/lsm/lsm.h"

#include <sqlite3.h>
#include <stdlib.h>

#include "cmd/ddb-node/disk/run/manifest.h"
#include "cmd/ddb-node/store/change_log_id.h"
#include "golden.h"
#include "data/key.h"
#include "store_bench.h"

/* Nearly every batch becomes a run, and runs are merged all the time. */
static const struct lsm_options small = { .flush_bytes = 600, .wake_us = 1000, .open_max = 6 };

TEST(a_fresh_store_is_empty)
{
	struct bench b;
	struct store_meta m;

	start(&b);
	CHECK_INT(b.store.ops->meta(b.store.ctx, G, &m), 0);
	CHECK_INT(m.applied, 0);
	CHECK_STR(get(&b, G, "a"), "-");
	CHECK_STR(walk(&b, "", false), "");
	CHECK(b.store.ops->snapshot(b.store.ctx, G, &m) == NULL);
	b.store.ops->checkpoint(b.store.ctx, G);
	WAIT(&b, b.checkpointed == 1);
	CHECK_INT(b.checkpointed_slot, 0);
	CHECK_INT(files(&b, ".run"), 0);
	stop(&b);
}

TEST(a_flush_that_waits_for_its_time_is_not_queued)
{
	struct bench b;

	start_with(&b, &(struct lsm_options){ .wake_us = 3600000000 });
	apply_one(&b, G, 1, "a", "one");
	WAIT(&b, b.applied == 1);
	b.store.ops->checkpoint(b.store.ctx, G);
	apply_one(&b, G, 2, "a", "two");
	WAIT(&b, b.applied == 2);
	CHECK_INT(b.queued, 0);
	CHECK_INT(b.checkpointed, 0);
	stop(&b);
}

TEST(the_checkpoint_of_a_change_log_does_not_wait)
{
	struct bench b;

	start_with(&b, &(struct lsm_options){ .wake_us = 3600000000 });
	apply_one(&b, change_log_id(G, 1), 1, "a", "one");
	WAIT(&b, b.applied == 1);
	b.store.ops->checkpoint(b.store.ctx, change_log_id(G, 1));
	WAIT(&b, b.checkpointed == 1);
	CHECK_INT(b.checkpointed_slot, 1);
	stop(&b);
}

TEST(rows_and_meta_stand_together)
{
	struct bench b;
	struct store_batch *t;
	struct store_meta m;

	start(&b);
	t = batch(G, 5);
	put_row(t, "a", "one");
	put_row(t, "b", "two");
	put_row(t, "c", NULL);
	apply(&b, t);
	WAIT(&b, b.applied == 1);
	CHECK_INT(b.slot, 5);
	CHECK_INT(b.queued, 0);
	CHECK_STR(get(&b, G, "a"), "one");
	CHECK_STR(get(&b, G, "c"), "-");
	CHECK_STR(get(&b, G + 1, "a"), "-");
	m = meta_of(&b, G);
	CHECK_INT(m.rows, 2);
	CHECK_INT(m.bytes, 8);                  /* two of a name of 1 and a value of 3 */
	t = batch(G, 6);
	put_row(t, "a", "longer");
	put_row(t, "b", NULL);
	put_row(t, "d", "four");
	apply(&b, t);
	WAIT(&b, b.applied == 2);
	m = meta_of(&b, G);
	CHECK_INT(m.rows, 2);
	CHECK_INT(m.bytes, 12);
	CHECK_STR(walk(&b, "", false), "a=longer d=four");

	CHECK(reopen(&b));
	CHECK_INT(b.store.ops->meta(b.store.ctx, G, &m), 1);
	CHECK_INT(m.applied, 6);
	CHECK_INT(m.clock, 60);
	CHECK_INT(m.deleted_clock, 3);
	CHECK_INT(m.rows, 2);
	CHECK_INT(m.bytes, 12);
	CHECK_INT(m.hash.b[15], 6);
	CHECK_INT(m.config_bytes, 2);
	CHECK_INT(m.config[1], 9);
	CHECK_INT(m.config_slot, 1);
	CHECK_STR(walk(&b, "", false), "a=longer d=four");
	apply_one(&b, G, 7, "e", "five");
	WAIT(&b, b.applied == 1);
	CHECK_INT(b.rows, 3);
	stop(&b);
}

/* Whoever has looked already saves the store that: it counts what it is told, here a lie. */
TEST(what_a_row_replaces_may_be_told)
{
	struct bench b;
	struct store_batch *t;

	start(&b);
	apply_one(&b, G, 1, "a", "one");
	WAIT(&b, b.applied == 1);
	t = batch(G, 2);
	put_row(t, "a", "other");
	t->rows[0].was = (struct store_was){ .known = true, .item = true, .bytes = 3 };
	apply(&b, t);
	WAIT(&b, b.applied == 2);
	CHECK_INT(meta_of(&b, G).rows, 1);
	CHECK_INT(meta_of(&b, G).bytes, 4 - 3 + 6);
	t = batch(G, 3);
	put_row(t, "a", "one");
	t->rows[0].was.known = true;
	apply(&b, t);
	WAIT(&b, b.applied == 3);
	CHECK_INT(meta_of(&b, G).rows, 2);
	stop(&b);
}

TEST(cursors_walk_both_ways)
{
	struct bench b;
	struct store_batch *t = batch(G, 1);
	struct store_cursor *one, *two;
	struct bytes key, row;

	start(&b);
	put_row(t, "b", "1");
	put_row(t, "bb", "2");
	put_row(t, "d", "3");
	apply(&b, t);
	WAIT(&b, b.applied == 1);
	CHECK_STR(walk(&b, "", false), "b=1 bb=2 d=3");
	CHECK_STR(walk(&b, "", true), "d=3 bb=2 b=1");
	CHECK_STR(walk(&b, "ba", false), "bb=2 d=3");
	CHECK_STR(walk(&b, "c", true), "bb=2 b=1");
	CHECK_STR(walk(&b, "bb", true), "bb=2 b=1");
	CHECK_STR(walk(&b, "e", false), "");
	CHECK_STR(walk(&b, "a", true), "");

	one = b.store.ops->seek(b.store.ctx, G, BYTES_NONE, BYTES_NONE, false);
	CHECK(b.store.ops->next(one, &key, &row));
	two = b.store.ops->seek(b.store.ctx, G, BYTES_NONE, BYTES_NONE, false);
	CHECK_STR(get(&b, G, "d"), "3");
	CHECK_STR(keys_of(&b, two), "b=1 bb=2 d=3");
	CHECK_STR(keys_of(&b, one), "bb=2 d=3");
	CHECK_STR(walk(&b, "", false), "b=1 bb=2 d=3");
	stop(&b);
}

TEST(a_snapshot_stays_as_it_was)
{
	struct bench b;
	struct store_cursor *c;
	struct store_meta m;

	start_with(&b, &small);
	apply_one(&b, G, 1, "a", "old");
	WAIT(&b, b.applied == 1);
	c = b.store.ops->snapshot(b.store.ctx, G, &m);
	apply_one(&b, G, 2, "a", "new");
	for (uint64_t slot = 3; slot <= 60; slot++) {
		apply_one(&b, G, slot, "b", "new");
		WAIT(&b, b.applied == slot);
	}
	b.store.ops->checkpoint(b.store.ctx, G);
	WAIT(&b, b.checkpointed_slot == 60);
	CHECK_STR(walk(&b, "", false), "a=new b=new");
	CHECK_INT(m.applied, 1);
	CHECK_STR(keys_of(&b, c), "a=old");
	stop(&b);
}

TEST(a_snapshot_can_be_read_again_and_from_anywhere)
{
	struct store_cursor *c, *again;
	struct store_meta m;
	struct bench b;

	start_with(&b, &small);
	apply_one(&b, G, 1, "a", "1");
	apply_one(&b, G, 2, "c", "2");
	WAIT(&b, b.applied == 2);
	c = b.store.ops->snapshot(b.store.ctx, G, &m);
	apply_one(&b, G, 3, "b", "3");
	WAIT(&b, b.applied == 3);
	CHECK_STR(keys_of(&b, b.store.ops->look(c, BYTES_NONE)), "a=1 c=2");
	again = b.store.ops->look(c, BYTES_LIT("b"));
	CHECK(!b.store.ops->damaged(again));
	CHECK_STR(keys_of(&b, again), "c=2");
	CHECK_STR(keys_of(&b, c), "a=1 c=2");
	CHECK_STR(walk(&b, "", false), "a=1 b=3 c=2");
	stop(&b);
}

TEST(enough_rows_become_a_run_unasked)
{
	struct bench b;
	char key[32];

	start_with(&b, &(struct lsm_options){ .flush_bytes = 5000 });
	for (uint64_t slot = 1; slot <= 500 && b.checkpointed == 0; slot++) {
		snprintf(key, sizeof key, "key%03d", (int)slot);
		apply_one(&b, G, slot, key, "value");
		WAIT(&b, b.applied == slot);
		lsm_poll(b.s);
	}
	WAIT(&b, b.checkpointed >= 1);
	CHECK(b.checkpointed_slot > 3);
	CHECK(files(&b, ".run") > 0);                    /* on a slow disk more are under way */
	stop(&b);
}

/* Up to which slot the group would be there after a crash: a copy of the files tells. */
static uint64_t survives(const struct bench *b, uint64_t group)
{
	struct bench copy = { .dir = "/tmp/ddb-store-XXXXXX", .wake = eventfd(0, EFD_CLOEXEC) };
	char command[256];
	uint64_t slot;

	assert(mkdtemp(copy.dir) != NULL);
	snprintf(command, sizeof command, "cp %s/* %s", b->dir, copy.dir);
	CHECK_INT(system(command), 0);
	CHECK(reopen(&copy));
	slot = meta_of(&copy, group).applied;
	stop(&copy);
	return slot;
}

static void apply_large_change(struct bench *b, uint64_t past, uint64_t slot, const char *value)
{
	uint8_t key[10] = { 0, 'h' };                    /* as histories have them */
	struct store_batch *t = batch(past, slot);

	store_be64(key + 2, slot);
	put_keyed(t, (struct bytes){ key, sizeof key }, value, BYTES_NONE);
	apply(b, t);
}

static void apply_change(struct bench *b, uint64_t past, uint64_t slot)
{
	apply_large_change(b, past, slot, "a change of some length");
}

static unsigned changes(struct bench *b, uint64_t past)
{
	struct store_cursor *c = b->store.ops->seek(b->store.ctx, past, BYTES_NONE, BYTES_NONE, false);
	struct bytes key, row;
	unsigned n = 0;

	while (b->store.ops->next(c, &key, &row))
		n++;
	b->store.ops->close(c);
	return n;
}

/* Many changes of few items do not push these out of memory.  But when items go to the disk, what has changed is there already. */
TEST(histories_become_runs_of_their_own)
{
	uint64_t past = change_log_id(G, 1), slot = 1, rest;
	struct bench b;

	start_with(&b, &(struct lsm_options){ .flush_bytes = 5000 });
	apply_one(&b, G, 1, "a", "one");
	WAIT(&b, b.applied == 1);
	rest = lsm_unflushed_bytes(b.s);
	while (lsm_unflushed_bytes(b.s) < rest + 2500) {
		apply_change(&b, past, ++slot);
		WAIT(&b, b.applied == slot);
	}
	WAIT(&b, b.checkpointed > 0);
	CHECK_INT(lsm_unflushed_bytes(b.s), rest);
	CHECK_INT(survives(&b, past), slot);
	CHECK_INT(survives(&b, G), 0);
	CHECK_INT(changes(&b, past), slot - 1);

	apply_change(&b, past, 1000);
	for (uint64_t next = 1001; b.checkpointed == 1; next++) {
		apply_one(&b, G, next, "a", "two");
		turn(&b);
	}
	WAIT(&b, lsm_unflushed_bytes(b.s) < 2500);
	CHECK_INT(survives(&b, past), 1000);
	CHECK_INT(survives(&b, G), b.checkpointed_slot);
	CHECK_INT(changes(&b, past), slot);
	stop(&b);
}

/* Items are merged again and again.  What has changed stays where it was written, and goes when nobody wants it any more. */
TEST(merging_leaves_histories_alone)
{
	uint64_t past = change_log_id(G, 1), slot = 1;
	char path[512], key[32];
	struct bench b;

	start_with(&b, &small);
	apply_change(&b, past, ++slot);
	WAIT(&b, b.applied == 1);
	lsm_flush(b.s);
	WAIT(&b, b.checkpointed == 1);
	file_name(&b, ".run", path, sizeof path);
	for (unsigned start = 0; start < 2; start++) {
		for (unsigned i = 0; i < 600; i++) {
			snprintf(key, sizeof key, "%03u", i * 7 % 600);
			apply_one(&b, G, i + 1, key, "value");
			WAIT(&b, b.slot == i + 1);
		}
		CHECK_INT(access(path, F_OK), 0);
		CHECK_INT(changes(&b, past), slot - 1);
		CHECK_STR(get(&b, G, "500"), "value");
		CHECK(reopen_with(&b, &small));
	}
	b.store.ops->drop(b.store.ctx, past);
	WAIT(&b, access(path, F_OK) != 0);
	CHECK_STR(get(&b, G, "500"), "value");
	stop(&b);
}

/* Else what a dropped table has left among the changes of others could fill the disk. */
TEST(too_much_history_is_merged_like_items)
{
	uint64_t past = change_log_id(G, 1);
	char path[512], large[3000];
	struct bench b;

	memset(large, 'a', sizeof large - 1);
	large[sizeof large - 1] = '\0';
	start_with(&b, &(struct lsm_options){ .flush_bytes = 600, .change_log_bytes = 1000, .wake_us = 1000, .open_max = 6 });
	for (uint64_t slot = 1; slot <= 12; slot++) {
		apply_large_change(&b, past, slot, large);
		WAIT(&b, b.checkpointed == slot);
		if (slot == 1)
			file_name(&b, ".run", path, sizeof path);
		if (slot == 3)
			CHECK_INT(access(path, F_OK), 0);
	}
	WAIT(&b, access(path, F_OK) != 0);
	CHECK_INT(changes(&b, past), 12);
	CHECK(reopen(&b));
	CHECK_INT(changes(&b, past), 12);
	stop(&b);
}

/* Who sees that an entry is applied may ask for what it has changed. */
TEST(an_entry_does_not_overtake_its_changes)
{
	uint64_t past = change_log_id(G, 1);
	struct bench b;

	start(&b);
	apply(&b, batch(past, 1));                       /* a chapter begins */
	apply_change(&b, past, 2);
	apply_one(&b, G, 2, "a", "one");
	while (meta_of(&b, G).applied == 0)
		turn(&b);
	CHECK_INT(changes(&b, past), 1);
	stop(&b);
}

TEST(an_installation_replaces_all)
{
	struct bench b;
	struct store_cursor *c, *snap;
	struct bytes key, row;
	struct store_meta m;

	start(&b);
	apply_one(&b, G, 1, "a", "old");
	WAIT(&b, b.applied == 1);
	c = b.store.ops->seek(b.store.ctx, G, BYTES_NONE, BYTES_NONE, false);
	snap = b.store.ops->snapshot(b.store.ctx, G, &m);
	install(&b, "z", "new", 40);
	apply_one(&b, G, 41, "y", "later");
	WAIT(&b, b.applied == 2);
	CHECK_INT(b.installed_slot, 40);
	CHECK(b.store.ops->next(c, &key, &row));
	CHECK(bytes_is(key, "a"));
	b.store.ops->close(c);
	CHECK_STR(keys_of(&b, snap), "a=old");
	CHECK_STR(walk(&b, "", false), "y=later z=new");
	m = meta_of(&b, G);
	CHECK_INT(m.applied, 41);
	CHECK_INT(m.rows, 2);
	CHECK_INT(m.bytes, 1 + 3 + 1 + 5);
	CHECK(reopen(&b));
	CHECK_STR(walk(&b, "", false), "y=later z=new");
	stop(&b);
}

TEST(an_installation_can_be_the_first_content)
{
	struct bench b;

	start(&b);
	install(&b, "z", "new", 40);
	WAIT(&b, b.installed == 1);
	CHECK_INT(b.rows, 1);
	CHECK_STR(walk(&b, "", false), "z=new");
	stop(&b);
}

TEST(an_installation_given_up_leaves_nothing)
{
	struct bench b;
	struct store_batch *t;

	start(&b);
	apply_one(&b, G, 1, "a", "old");
	t = batch(G, 0);
	put_row(t, "z", "new");
	b.store.ops->install_begin(b.store.ctx, G);
	b.store.ops->install_rows(b.store.ctx, ready(t));
	b.store.ops->install_abort(b.store.ctx, G);
	apply_one(&b, G, 2, "b", "old");
	WAIT(&b, b.applied == 2);
	CHECK_INT(files(&b, "-new"), 0);
	CHECK_INT(b.installed, 0);
	CHECK_STR(walk(&b, "", false), "a=old b=old");
	b.store.ops->install_begin(b.store.ctx, G);
	CHECK(reopen(&b));                       /* closed in the middle of one */
	CHECK_INT(files(&b, "-new"), 0);
	CHECK_STR(walk(&b, "", false), "a=old b=old");
	stop(&b);
}

TEST(a_dropped_store_is_gone_at_once)
{
	struct bench b;
	struct store_meta m;

	start(&b);
	apply_one(&b, G, 1, "a", "old");
	WAIT(&b, b.applied == 1);
	CHECK_STR(get(&b, G, "a"), "old");
	apply_one(&b, G, 2, "b", "old");         /* not reported: dropped before */
	b.store.ops->drop(b.store.ctx, G);
	CHECK_STR(get(&b, G, "a"), "-");
	CHECK_INT(b.store.ops->meta(b.store.ctx, G, &m), 0);
	apply_one(&b, H, 1, "x", "y");
	WAIT(&b, b.applied == 2);
	CHECK_INT(b.slot, 1);
	apply_one(&b, G, 1, "c", "again");
	WAIT(&b, b.applied == 3);
	CHECK_STR(walk(&b, "", false), "c=again");
	CHECK_INT(meta_of(&b, G).rows, 1);
	stop(&b);
}

TEST(more_runs_than_may_be_open)
{
	struct bench b;
	char value[16];

	start_with(&b, &(struct lsm_options){ .open_max = 3, .flush_bytes = 1 });
	for (uint64_t g = 1; g <= 10; g++) {
		snprintf(value, sizeof value, "v%d", (int)g);
		apply_one(&b, g, 1, "k", value);
	}
	WAIT(&b, b.applied == 10 && b.checkpointed == 10);
	for (int round = 0; round < 2; round++)
		for (uint64_t g = 1; g <= 10; g++) {
			snprintf(value, sizeof value, "v%d", (int)g);
			CHECK_STR(get(&b, g, "k"), value);
		}
	for (uint64_t g = 1; g <= 10; g++)
		apply_one(&b, g, 2, "l", "w");
	WAIT(&b, b.applied == 20);
	for (uint64_t g = 1; g <= 10; g++)
		CHECK_INT(meta_of(&b, g).rows, 2);
	CHECK(reopen(&b));
	for (uint64_t g = 1; g <= 10; g++)
		CHECK_STR(get(&b, g, "l"), "w");
	stop(&b);
}

/* Runs SQL over a file of the store, which is closed for it. */
static void change(struct bench *b, const char *file, const char *text)
{
	char path[512];
	sqlite3 *db;

	lsm_close(b->s);
	b->s = NULL;
	snprintf(path, sizeof path, "%s/%s", b->dir, file);
	CHECK_INT(sqlite3_open(path, &db), SQLITE_OK);
	CHECK_INT(sqlite3_exec(db, text, NULL, NULL, NULL), SQLITE_OK);
	sqlite3_close(db);
}

static int add_line(void *arg, int n, char **column, char **name)
{
	(void)n, (void)name;
	buf_fmt(arg, "%s\n", column[0]);
	return 0;
}

/* What ddb-store(5) says. */
static void add_schema(struct buf *text, const char *path)
{
	sqlite3 *db;

	CHECK_INT(sqlite3_open_v2(path, &db, SQLITE_OPEN_READONLY, NULL), SQLITE_OK);
	CHECK_INT(sqlite3_exec(db, "PRAGMA application_id; PRAGMA user_version; SELECT sql FROM sqlite_schema WHERE sql <> '' ORDER BY name",
	                       add_line, text, NULL), SQLITE_OK);
	sqlite3_close(db);
}

/* What ddb-store(5) says. */
TEST(the_format_is_golden)
{
	struct bench b;
	struct buf text = { 0 };
	char path[512];

	start_with(&b, &small);
	apply_one(&b, G, 1, "a", "b");
	b.store.ops->checkpoint(b.store.ctx, G);
	WAIT(&b, b.checkpointed == 1);
	lsm_close(b.s);
	b.s = NULL;
	file_name(&b, MANIFEST_FILE, path, sizeof path);
	add_schema(&text, path);
	file_name(&b, ".run", path, sizeof path);
	add_schema(&text, path);
	CHECK(golden_same("t/golden/store-v5.txt", &text));
	buf_fini(&text);
	stop(&b);
}

static void add_key(void *arg, struct bytes key, struct bytes row)
{
	char *text = arg;

	snprintf(text + strlen(text), 64 - strlen(text), "%s%.*s", *text != '\0' ? " " : "", (int)key.n, (const char *)key.p);
	CHECK(store_row_worth(key, row).locked);
}

static const char *locks(struct bench *b, uint64_t group)
{
	static char text[64];

	*text = '\0';
	b->store.ops->locks(b->store.ctx, group, add_key, text);
	return text;
}

TEST(locked_keys_are_known_and_no_items)
{
	struct bench b;
	struct store_batch *t;
	struct store_meta m;

	start(&b);
	CHECK_STR(locks(&b, G), "");
	t = batch(G, 1);
	put_row(t, "a", "one");
	put_locked(t, "b", "two", true);
	put_locked(t, "c", "", false);
	put_row(t, "d", "four");
	apply(&b, t);
	WAIT(&b, b.applied == 1);
	CHECK_STR(locks(&b, G), "b c");
	m = meta_of(&b, G);
	CHECK_INT(m.rows, 3);
	CHECK_INT(m.bytes, 4 + 4 + 5);
	CHECK(reopen(&b));
	CHECK_STR(locks(&b, G), "b c");
	t = batch(G, 2);
	put_locked(t, "a", "one", true);
	put_row(t, "b", "new");
	put_row(t, "c", NULL);
	put_row(t, "e", NULL);
	apply(&b, t);
	WAIT(&b, b.applied == 1);
	CHECK_STR(locks(&b, G), "a");
	m = meta_of(&b, G);
	CHECK_INT(m.rows, 3);
	CHECK_INT(m.bytes, 4 + 4 + 5);
	apply_one(&b, G, 3, "a", "one");
	WAIT(&b, b.applied == 2);
	CHECK_STR(locks(&b, G), "");
	b.store.ops->install_begin(b.store.ctx, G);
	t = batch(G, 0);
	put_row(t, "x", "y");
	put_locked(t, "z", "", false);
	b.store.ops->install_rows(b.store.ctx, ready(t));
	b.store.ops->install_end(b.store.ctx, G, &(struct store_meta){ .applied = 9 });
	WAIT(&b, b.installed == 1);
	CHECK_STR(locks(&b, G), "z");
	CHECK_INT(meta_of(&b, G).rows, 1);
	stop(&b);
}

/* A key of an item, or of its row in a local index. */
static struct bytes local_key(unsigned local)
{
	static struct buf k;
	struct key_hasher *h = key_hasher_new();
	struct value v = { .tag = ITEM_S, .body = BYTES_LIT("p") };

	buf_clear(&k);
	key_begin(&k, h, v);
	if (local > 0)
		buf_u8(&k, (uint8_t)(KEY_LOCAL | local));
	key_add(&k, v);
	key_hasher_free(h);
	return buf_view(&k);
}

static void put_local(struct store_batch *t, unsigned local, const char *value)
{
	put_keyed(t, local_key(local), value, BYTES_NONE);
}

static void check_local(const struct store_meta *m, size_t i, uint32_t index, uint64_t rows, uint64_t bytes)
{
	CHECK_INT(m->local[i].index, index);
	CHECK_INT(m->local[i].rows, rows);
	CHECK_INT(m->local[i].bytes, bytes);
}

TEST(rows_of_local_indexes_are_counted_for_themselves)
{
	struct bench b;
	struct store_batch *t = batch(G, 1);
	struct store_meta m;

	start(&b);
	put_keyed(t, BYTES_LIT("\0i"), "own", BYTES_NONE);
	put_local(t, 0, "item");
	put_local(t, 2, "two");
	put_local(t, 7, "seven");
	apply(&b, t);
	WAIT(&b, b.applied == 1);
	m = meta_of(&b, G);
	CHECK_INT(m.rows, 1);
	CHECK_INT(m.bytes, 1 + 4);
	check_local(&m, 0, 2, 1, 1 + 3);
	check_local(&m, 1, 7, 1, 1 + 5);
	check_local(&m, 2, 0, 0, 0);
	t = batch(G, 2);
	put_local(t, 2, "longer");
	put_local(t, 7, NULL);
	apply(&b, t);
	WAIT(&b, b.applied == 2);
	CHECK(reopen(&b));
	m = meta_of(&b, G);
	CHECK_INT(m.rows, 1);
	check_local(&m, 0, 2, 1, 1 + 6);
	check_local(&m, 1, 7, 0, 0);
	b.store.ops->install_begin(b.store.ctx, G);
	t = batch(G, 0);
	put_local(t, 1, "x");
	b.store.ops->install_rows(b.store.ctx, ready(t));
	b.store.ops->install_end(b.store.ctx, G, &(struct store_meta){ .applied = 9 });
	WAIT(&b, b.installed == 1);
	m = meta_of(&b, G);
	CHECK_INT(m.rows, 0);
	check_local(&m, 0, 1, 1, 1 + 1);
	check_local(&m, 1, 0, 0, 0);
	stop(&b);
}

TEST(other_formats_are_refused)
{
	struct bench b;

	start(&b);
	apply_one(&b, G, 1, "a", "b");
	WAIT(&b, b.applied == 1);
	change(&b, MANIFEST_FILE, "PRAGMA user_version=10");
	CHECK(!reopen(&b));
	change(&b, MANIFEST_FILE, "PRAGMA user_version = 5");
	CHECK(reopen(&b));
	CHECK_STR(get(&b, G, "a"), "b");
	change(&b, MANIFEST_FILE, "PRAGMA application_id = 1");
	CHECK(!reopen(&b));
	stop(&b);
}

static void scanned(void *arg, uint64_t group, const struct store_meta *meta)
{
	buf_fmt(arg, "%llu%s ", (unsigned long long)group, meta->damaged ? " damaged" : "");
}

static const char *stores(struct bench *b)
{
	static char text[64];
	struct buf all = { 0 };

	b->store.ops->scan_all(b->store.ctx, scanned, &all);
	snprintf(text, sizeof text, "%.*s", (int)all.n, (const char *)all.p);
	buf_fini(&all);
	return text;
}

/* The groups that had rows in a missing run say so until they are installed anew; others go on. */
TEST(a_missing_run_fails_a_lone_store_and_a_group_without_rows_stays_so)
{
	struct bench b;
	char path[512];

	start(&b);
	apply_one(&b, G, 1, "a", "b");
	WAIT(&b, b.applied == 1);
	CHECK(reopen(&b));
	file_name(&b, ".run", path, sizeof path);
	apply_one(&b, 9, 1, "a", "nine");
	WAIT(&b, b.applied == 1);
	lsm_close(b.s);
	b.s = NULL;
	CHECK_INT(unlink(path), 0);
	CHECK(!reopen_with(&b, &(struct lsm_options){ .alone = true }));
	give_up_rows(&b, G);
	for (int i = 0; i < 2; i++) {
		CHECK(reopen(&b));
		CHECK_STR(stores(&b), "7 damaged 9 ");
		CHECK_STR(get(&b, G, "a"), "-");
		CHECK_STR(get(&b, 9, "a"), "nine");
	}
	install(&b, "z", "new", 9);
	WAIT(&b, b.installed == 1);
	CHECK_STR(stores(&b), "7 9 ");
	CHECK_STR(get(&b, G, "z"), "new");
	CHECK(reopen(&b));
	CHECK_STR(stores(&b), "7 9 ");
	b.store.ops->drop(b.store.ctx, G);
	stop(&b);
}

TEST(without_its_manifest_a_store_is_empty)
{
	struct bench b;
	char path[512];
	FILE *f;

	start(&b);
	apply_one(&b, G, 1, "a", "b");
	WAIT(&b, b.applied == 1);
	lsm_close(b.s);
	b.s = NULL;
	file_name(&b, MANIFEST_FILE, path, sizeof path);
	f = fopen(path, "r+");
	fputs("not a database.", f);
	fclose(f);
	CHECK(reopen(&b));
	CHECK_STR(stores(&b), "");
	CHECK_INT(files(&b, ".run"), 0);
	apply_one(&b, G, 1, "a", "c");
	WAIT(&b, b.applied == 1);
	CHECK(reopen(&b));
	CHECK_STR(get(&b, G, "a"), "c");
	stop(&b);
}

CHECK_MAIN(
	X(a_fresh_store_is_empty) X(a_flush_that_waits_for_its_time_is_not_queued)
	X(the_checkpoint_of_a_change_log_does_not_wait)
	X(rows_and_meta_stand_together) X(what_a_row_replaces_may_be_told) X(cursors_walk_both_ways)
	X(a_snapshot_stays_as_it_was) X(a_snapshot_can_be_read_again_and_from_anywhere) X(enough_rows_become_a_run_unasked)
	X(histories_become_runs_of_their_own) X(an_entry_does_not_overtake_its_changes)
	X(merging_leaves_histories_alone) X(too_much_history_is_merged_like_items) X(an_installation_replaces_all)
	X(an_installation_can_be_the_first_content) X(an_installation_given_up_leaves_nothing)
	X(a_dropped_store_is_gone_at_once) X(more_runs_than_may_be_open) X(the_format_is_golden) X(other_formats_are_refused)
	X(a_missing_run_fails_a_lone_store_and_a_group_without_rows_stays_so) X(without_its_manifest_a_store_is_empty)
	X(locked_keys_are_known_and_no_items) X(rows_of_local_indexes_are_counted_for_themselves))
