/* folder: commits of several processes and threads, and what the storage may do to them.  Covers all of folder/. */
#include "t/unit/ddb-archive/folder/folder_bench.h"

#include "base/wait.h"
#include "cmd/ddb-archive/folder/branch.h"
#include "cmd/ddb-archive/folder/commit.h"
#include "cmd/ddb-archive/folder/last_commit.h"
#include "cmd/ddb-archive/folder/upload.h"
#include "cmd/ddb-archive/format/workers.h"
#include "cmd/ddb-archive/repo/encrypt.h"
#include "cmd/ddb-archive/repo/repo_impl.h"

#define LEVEL 11
#define PART_KEY "t/0000000000000005/g/0000000000000007/snap/0000000000000001/00000000"

static int put_number(struct archive *a, const char *key, uint64_t n)
{
	struct item_build b;
	int code;

	item_build_init(&b);
	item_build_item(&b);
	attr_put_u64(&b, "N", n);
	item_build_close(&b);
	code = rows_put_head(a, item_build_view(&b), "%s", key);
	item_build_fini(&b);
	return code;
}

static uint64_t number_of(struct archive *a, const char *key)
{
	struct buf head = { 0 };
	uint64_t n = rows_get(a, &head, "%s", key) == 0 ? attr_number(buf_view(&head), "N") : 0;

	buf_fini(&head);
	return n;
}

static int count_up(struct archive *a, void *arg)
{
	(void)arg;
	return put_number(a, "count", number_of(a, "count") + 1);
}

static uint64_t serial_of(struct archive *a)
{
	struct folder_info info;

	CHECK_INT(folder_info(a, &info), 0);
	return info.head.serial;
}

static int renew(struct archive *a, void *how)
{
	folder_renew(a, *(const unsigned *)how);
	return 0;
}

/* More than a commit may hold, so the rows go to pages. */
static int put_many(struct archive *a, void *arg)
{
	static const uint8_t filling[4096];
	struct item_build b;
	int code = 0;

	(void)arg;
	item_build_init(&b);
	item_build_item(&b);
	item_build_name(&b, BYTES_LIT("Filling")), item_build_b(&b, (struct bytes){ filling, sizeof filling });
	item_build_close(&b);
	for (unsigned i = 0; i < 1100 && code == 0; i++)
		code = rows_put_head(a, item_build_view(&b), "many/%04u", i);
	item_build_fini(&b);
	return code;
}

TEST(a_writer_that_is_behind_applies_its_edit_to_the_newest_manifest)
{
	struct archive x, y;

	bench_open();
	x = process_begin(LEVEL);
	y = process_begin(LEVEL);
	for (unsigned i = 0; i < 5; i++) {
		CHECK_INT(folder_commit(&x, count_up, NULL), 0);
		CHECK_INT(folder_commit(&y, count_up, NULL), 0);
	}
	CHECK_INT(number_of(&x, "count"), 9);
	CHECK_INT(folder_refresh(&x), 0);
	CHECK_INT(number_of(&x, "count"), 10);
	process_end(&x);
	process_end(&y);
	bench_close();
}

/* While the edit runs for the first time, another process gets far ahead, and prune deletes the old commits. */
static int count_up_slowly(struct archive *a, void *other)
{
	if (number_of(a, "count") == 1) {
		for (unsigned i = 0; i < COMMIT_KEPT + 1; i++)
			CHECK_INT(folder_commit(other, count_up, NULL), 0);
		CHECK_INT(in_folder("cd commit && ls | tail -n +%d | xargs rm", COMMIT_KEPT + 1), 0);
	}
	return count_up(a, NULL);
}

TEST(a_name_that_prune_has_freed_is_no_commit)
{
	struct archive x, y;

	bench_open();
	x = process_begin(LEVEL);
	y = process_begin(LEVEL);
	CHECK_INT(folder_commit(&x, count_up, NULL), 0);
	CHECK_INT(folder_commit(&x, count_up_slowly, &y), 0);
	CHECK_INT(folder_refresh(&y), 0);
	CHECK_INT(number_of(&y, "count"), COMMIT_KEPT + 3);
	process_end(&x);
	process_end(&y);
	bench_close();
}

static int count_up_unless_odd(struct archive *a, void *i)
{
	int code = count_up(a, NULL);

	return *(const size_t *)i % 2 == 1 ? DDB_EXIT_BUSY : code;
}

static int commit_on_thread(struct archive *own, size_t i, void *arg)
{
	(void)arg;
	return folder_commit(own, count_up_unless_odd, &i) == (i % 2 == 1 ? DDB_EXIT_BUSY : 0) ? 0 : 1;
}

TEST(threads_share_commits_and_an_edit_that_fails_leaves_nothing)
{
	struct archive a;

	bench_open();
	a = process_begin(LEVEL);
	CHECK_INT(workers_run(&a, 200, 16, commit_on_thread, NULL), 0);
	CHECK_INT(number_of(&a, "count"), 100);
	CHECK(serial_of(&a) <= 101);
	process_end(&a);
	bench_close();
}

TEST(foreign_files_and_missing_old_commits_change_nothing_and_a_damaged_commit_costs_only_itself)
{
	struct folder_info info;
	struct archive a;

	bench_open();
	a = process_begin(LEVEL);
	for (const char *const *key = (const char *const[]){ "k/a", "k/b", "k/c", "k/d", "k/e", NULL }; *key != NULL; key++)
		CHECK_INT(put_number(&a, *key, 1), 0);
	process_end(&a);
	CHECK_INT(in_folder("cd commit && rm $(ls | sed -n 3p) && touch .DS_Store 0 0000000000000000 ffffffffffffffff"), 0);
	CHECK_STR(keys_of(LEVEL, "k/"), "a b c d e");
	CHECK_INT(in_folder("printf x | dd of=commit/fffffffffffffff9 bs=1 seek=30 conv=notrunc status=none"), 0);
	CHECK_STR(keys_of(LEVEL, "k/"), "a b c d");
	a = process_begin(LEVEL);
	CHECK(folder_info(&a, &info) == 0 && info.head.serial == 5 && info.newest == 6);
	CHECK_INT(put_number(&a, "k/f", 1), 0);
	CHECK_STR(keys_of(LEVEL, "k/"), "a b c d f");
	CHECK(folder_pin(&a, 5) == 0 && serial_of(&a) == 5);
	CHECK(folder_pin(&a, 4) == 0 && folder_refresh(&a) == 0 && serial_of(&a) == 3);
	CHECK(folder_pin(&a, 1) == 0 && serial_of(&a) == 1 && folder_pin(&a, 5) == 0 && serial_of(&a) == 5);
	CHECK(folder_pin(&a, 0) == 0 && serial_of(&a) == 7);
	process_end(&a);
	bench_close();
}

TEST(a_page_survives_the_loss_of_one_copy_and_the_loss_of_both_costs_only_its_rows)
{
	struct archive a;

	bench_open();
	a = process_begin(LEVEL);
	CHECK_INT(folder_commit(&a, put_many, NULL), 0);
	process_end(&a);
	CHECK_INT(in_folder("rm page/*-a"), 0);
	CHECK_STR(keys_of(LEVEL, "many/109"), "0 1 2 3 4 5 6 7 8 9");
	CHECK_INT(in_folder("rm $(ls -S page/* | tail -n 1)"), 0); /* the last page is the smallest */
	CHECK_STR(keys_of(LEVEL, "many/109"), "exit 9");
	CHECK_STR(keys_of(LEVEL, "many/000"), "0 1 2 3 4 5 6 7 8 9");
	a = process_begin(LEVEL);
	CHECK_INT(put_number(&a, "other", 1), 0);
	CHECK(folder_commit(&a, renew, &(unsigned){ FOLDER_NEW_PAGES }) != 0);
	CHECK_INT(folder_commit(&a, renew, &(unsigned){ FOLDER_DROP_LOST }), 0);
	CHECK_STR(keys_of(LEVEL, "many/109"), "");
	CHECK_STR(keys_of(LEVEL, "many/000"), "0 1 2 3 4 5 6 7 8 9");
	CHECK_INT(number_of(&a, "other"), 1);
	process_end(&a);
	bench_close();
}

static _Atomic unsigned page_gets, page_gets_now, page_gets_overlapped;

static enum repo_result get_slowly(struct repo *r, const char *name, uint64_t from, size_t n, struct buf *out)
{
	if (strstr(name, "/page/") != NULL) {
		page_gets++;
		page_gets_overlapped += page_gets_now++ > 0;
		wait_sleep_ms(100); /* as a distant bucket */
		page_gets_now--;
	}
	return repo_dir.get(r, name, from, n, out);
}

static int get_early_row(struct archive *own, size_t i, void *arg)
{
	(void)arg;
	return rows_get(own, NULL, "many/%04zu", i + 1);
}

TEST(threads_share_the_request_for_a_page_and_a_long_loop_reads_ahead)
{
	struct repo_kind slow = repo_dir;
	struct archive a;
	struct rows all;
	size_t n = 0;

	bench_open();
	a = process_begin(LEVEL);
	CHECK_INT(folder_commit(&a, put_many, NULL), 0);
	process_end(&a);
	slow.get = get_slowly;
	bench.repo->kind = &slow;
	a = process_begin(LEVEL);
	CHECK_INT(workers_run(&a, 8, 8, get_early_row, NULL), 0);
	CHECK_INT(page_gets, 1);
	a.dir = NULL; /* a directory is read on demand */
	for (all = rows_begin(&a, "many/"); rows_next(&all);)
		n++;
	CHECK(rows_end(&all) == 0 && n == 1100 && page_gets_overlapped > 0);
	CHECK_INT(in_folder("test $(ls page/*-a | wc -l) = %u", page_gets), 0);
	process_end(&a);
	bench.repo->kind = &repo_dir;
	bench_close();
}

TEST(a_reader_whose_pages_were_pruned_goes_on_in_the_newest_manifest)
{
	struct archive writer, reader;

	bench_open();
	writer = process_begin(LEVEL);
	reader = process_begin(LEVEL);
	CHECK_INT(folder_commit(&writer, put_many, NULL), 0);
	CHECK_INT(folder_refresh(&reader), 0);
	CHECK_INT(in_folder("rm page/*"), 0);
	CHECK_INT(folder_commit(&writer, renew, &(unsigned){ FOLDER_NEW_PAGES }), 0);
	CHECK_INT(rows_get(&reader, NULL, "many/0500"), 0);
	process_end(&writer);
	process_end(&reader);
	bench_close();
}

static int sweep_all(struct archive *a, void *arg)
{
	(void)arg;
	folder_set_swept(a, serial_of(a) + 1);
	return 0;
}

TEST(an_upload_counts_only_once_it_is_entered_and_not_after_prune_may_have_deleted_it)
{
	struct row_list early = { .n = 0 }, late = { .n = 0 };
	struct buf raw = { 0 }, read = { 0 };
	struct manifest_row row;
	struct archive a;

	bench_open();
	a = process_begin(LEVEL);
	object_wrap(OBJECT_ZSTD, ITEM_EMPTY, BYTES_LIT("items"), &raw);
	CHECK_INT(upload_store(&a, &(struct upload){ PART_KEY, ITEM_EMPTY, .raw = buf_view(&raw) }, &early), 0);
	CHECK_INT(folder_commit(&a, sweep_all, NULL), 0);
	CHECK_INT(upload_store(&a, &(struct upload){ PART_KEY, ITEM_EMPTY, .raw = buf_view(&raw) }, &late), 0);
	row = row_list_at(&early, 0);
	CHECK_INT(upload_enter(&a, &row), DDB_EXIT_UNAVAILABLE);
	CHECK_STR(keys_of(LEVEL, "t/"), "");
	row = row_list_at(&late, 0);
	CHECK_INT(upload_enter(&a, &row), 0);
	CHECK_STR(keys_of(LEVEL, ""), PART_KEY);
	CHECK(upload_get(&a, &row, &read) == REPO_OK && bytes_eq(buf_view(&read), buf_view(&raw)));
	row.sum++;
	CHECK_INT(upload_get(&a, &row, &read), REPO_DAMAGED);
	row_list_fini(&early);
	row_list_fini(&late);
	buf_fini(&raw);
	buf_fini(&read);
	process_end(&a);
	bench_close();
}

TEST(a_home_notices_an_archive_that_has_vanished_or_gone_back_by_one_commit)
{
	static const char *const mishaps[] = { "rm -r commit", "rm commit/$(ls commit | head -n 1)" };

	for (size_t i = 0; i < ARRAY_LEN(mishaps); i++) {
		struct archive a;

		bench_open();
		a = process_begin(LEVEL);
		a.home = bench_dir;
		CHECK(put_number(&a, "k/a", 1) == 0 && put_number(&a, "k/b", 1) == 0);
		CHECK(folder_refresh(&a) == 0 && last_commit_lost_at(&a) == 0);
		CHECK_INT(in_folder("%s", mishaps[i]), 0);
		CHECK(folder_refresh(&a) == 0 && last_commit_lost_at(&a) > 0);
		CHECK_INT(put_number(&a, "k/c", 1), 0);
		CHECK_STR(keys_of(LEVEL, "k/"), i == 0 ? "c" : "a c");
		process_end(&a);
		bench_close();
	}
}

static struct heartbeat next_heartbeat;

static enum repo_result give_heartbeat(struct archive *a, struct folder_attempt *t)
{
	(void)a;
	t->next = next_heartbeat;
	return REPO_OK;
}

/* The first commit of a series has no contents, and a writer that has stalled may store one long after the others. */
TEST(a_longer_archive_with_other_heartbeats_is_a_loss_unless_the_home_had_only_begun_its_own)
{
	static const struct folder_guard guard = { .ask = give_heartbeat };

	for (uint64_t serial = 1; serial <= 2; serial++) {
		struct archive a, other;

		bench_open();
		a = process_begin(LEVEL);
		other = process_begin(LEVEL);
		a.home = bench_dir;
		folder_set_guard(&a, &guard);
		folder_set_guard(&other, &guard);
		next_heartbeat = (struct heartbeat){ .series = 7, .serial = serial };
		CHECK_INT(folder_commit(&a, NULL, NULL), 0);
		CHECK_INT(in_folder("rm -r commit"), 0);
		next_heartbeat = (struct heartbeat){ .series = 8, .serial = 5 };
		for (unsigned i = 0; i < 3; i++)
			CHECK_INT(folder_commit(&other, NULL, NULL), 0);
		CHECK_INT(folder_refresh(&a), 0);
		CHECK_INT(last_commit_lost_at(&a) > 0, serial > 1);
		process_end(&a);
		process_end(&other);
		bench_close();
	}
}

TEST(the_homes_copy_stands_in_for_a_newest_commit_that_is_truncated)
{
	struct archive a, later;

	bench_open();
	a = process_begin(LEVEL);
	later = process_begin(LEVEL);
	a.home = later.home = bench_dir;
	CHECK(put_number(&a, "k/a", 1) == 0 && put_number(&a, "k/b", 1) == 0);
	CHECK_INT(in_folder("truncate -s 50 commit/$(ls commit | head -n 1)"), 0);
	CHECK(put_number(&later, "k/c", 1) == 0 && last_commit_lost_at(&later) == 0);
	CHECK_STR(keys_of(LEVEL, "k/"), "a b c");
	process_end(&a);
	process_end(&later);
	bench_close();
}

/* A replica that ignores deletions has the commits of both. */
TEST(the_commits_after_a_loss_come_after_the_lost_ones_and_hide_none_of_them)
{
	struct archive a;
	uint64_t lost;

	bench_open();
	a = process_begin(LEVEL);
	a.home = bench_dir;
	for (unsigned i = 0; i < 20; i++)
		CHECK_INT(put_number(&a, "k/old", i), 0);
	CHECK(branch_find_lost(&a, &lost) == 0 && lost == 0);
	CHECK_INT(in_folder("mv commit lost"), 0);
	CHECK(folder_refresh(&a) == 0 && in_folder("rm %s/archive-state/vanished-*", bench_dir) == 0);
	CHECK_INT(put_number(&a, "k/new", 1), 0);
	CHECK(branch_find_lost(&a, &lost) == 0 && lost == 0);
	CHECK_INT(in_folder("cp lost/* commit"), 0);
	CHECK_STR(keys_of(LEVEL, "k/"), "new");
	CHECK(branch_find_lost(&a, &lost) == 0 && lost > 0);
	CHECK_INT(rows_put_head(&a, ITEM_EMPTY, BRANCH_KEY, lost), 0);
	CHECK(branch_find_lost(&a, &lost) == 0 && lost == 0);
	process_end(&a);
	bench_close();
}

static struct repo *open_with_keys(const char *file)
{
	char *url = mem_fmt("dir:%s/a", bench_dir), *path = mem_fmt("%s/%s", bench_dir, file);
	struct buf why = { 0 };
	struct repo *r = repo_open(&(struct repo_options){ .url = url, .key_file = path, .key_optional = true }, &why);

	free(url);
	free(path);
	return r;
}

static void add_key(void)
{
	char *path = mem_fmt("%s/keys", bench_dir);
	struct buf why = { 0 };

	CHECK_INT(encrypt_edit_keys(NULL, path, &(struct encrypt_edit){ .generate = true }, &why), 0);
	free(path);
}

TEST(the_manifest_is_encrypted_with_the_first_key_and_keeps_that_until_it_is_told)
{
	struct archive a, old_kit;
	struct heartbeat newest;

	bench_open();
	a = process_begin(LEVEL);
	a.repo = open_with_keys("keys");
	CHECK_INT(folder_commit(&a, put_many, NULL), 0);
	add_key();
	CHECK_INT(in_folder("cp ../../keys ../../kit && mkdir ../../plain && mv page/* ../../plain"), 0);
	CHECK_INT(put_number(&a, "secret", 1), 0);
	CHECK_INT(in_folder("! grep -L '^ddb sealed' page/* commit/$(ls commit | head -n 1) | grep ."), 0);
	add_key();
	CHECK_INT(put_number(&a, "secret", 2), 0);
	old_kit = process_begin(LEVEL);
	old_kit.repo = open_with_keys("kit");
	CHECK(number_of(&old_kit, "secret") == 2 && rows_get(&old_kit, NULL, "many/0500") == 0);
	CHECK_INT(folder_commit(&a, renew, &(unsigned){ FOLDER_NEW_KEY }), 0);
	CHECK_INT(folder_refresh(&old_kit), DDB_EXIT_REFUSED);
	CHECK_INT(folder_heartbeat(&old_kit, &newest), REPO_OK);
	repo_close(a.repo);
	repo_close(old_kit.repo);
	process_end(&a);
	process_end(&old_kit);
	bench_close();
}

static const char *spoil; /* a shell command */

/* The response arrives after another process has made two commits, and the one that was the newest is spoiled. */
static enum repo_result list_slowly(struct repo *r, const struct repo_listing *l)
{
	enum repo_result result = repo_dir.list(r, l);
	struct archive other = process_begin(LEVEL);

	r->kind = &repo_dir;
	CHECK(folder_commit(&other, count_up, NULL) == 0 && folder_commit(&other, count_up, NULL) == 0);
	CHECK_INT(in_folder("cd commit && %s $(ls | sed -n 3p)", spoil), 0);
	process_end(&other);
	return result;
}

TEST(a_commit_that_was_pruned_or_damaged_since_its_listing_leads_to_the_newest_one)
{
	for (int i = 0; i < 2; i++) {
		struct repo_kind slow = repo_dir;
		struct archive x, y;

		bench_open();
		x = process_begin(LEVEL);
		y = process_begin(LEVEL);
		CHECK(folder_commit(&x, count_up, NULL) == 0 && folder_commit(&x, count_up, NULL) == 0);
		spoil = i == 0 ? "rm" : "truncate -s 50";
		slow.list = list_slowly;
		bench.repo->kind = &slow;
		CHECK_INT(number_of(&y, "count"), 4);
		process_end(&x);
		process_end(&y);
		bench_close();
	}
}

/* Eight commits, of which the newest comes last. */
static enum repo_result list_newest_last(struct repo *r, const struct repo_listing *l)
{
	bool wanted = true;

	(void)r;
	for (uint64_t i = 0; i < 8 && wanted; i++) {
		char *name = commit_name(&bench, i < 7 ? 7 - i : 8);

		wanted = l->each(l->arg, name, 100);
		free(name);
	}
	return REPO_OK;
}

TEST(a_listing_in_another_order_may_begin_with_consecutive_commits)
{
	struct repo_kind unordered = repo_dir;
	struct commit_listing l;

	bench_open();
	unordered.list = list_newest_last;
	bench.repo->kind = &unordered;
	CHECK_INT(commit_list(&bench, false, &l), REPO_OK);
	CHECK_INT(l.v[0].serial, 8);
	free(l.v);
	bench_close();
}

TEST(without_the_first_key_another_timeline_reads_the_last_plain_commit_and_changes_nothing)
{
	struct archive a, other;

	bench_open();
	a = process_begin(LEVEL);
	a.repo = open_with_keys("keys");
	for (uint64_t n = 1; n <= 12; n++) {
		if (n == 6)
			add_key();
		CHECK_INT(put_number(&a, "t/n", n), 0);
	}
	other = process_begin(LEVEL);
	CHECK_INT(folder_refresh(&other), DDB_EXIT_REFUSED); /* the owner itself must not go on without the key */
	other.timeline[0] = 'f';
	CHECK_INT(number_of(&other, "t/n"), 5);
	CHECK_INT(put_number(&other, "t/n", 99), DDB_EXIT_REFUSED);
	repo_close(a.repo);
	process_end(&a);
	process_end(&other);
	bench_close();
}

CHECK_MAIN(X(without_the_first_key_another_timeline_reads_the_last_plain_commit_and_changes_nothing)
           X(a_writer_that_is_behind_applies_its_edit_to_the_newest_manifest) X(a_name_that_prune_has_freed_is_no_commit)
           X(a_commit_that_was_pruned_or_damaged_since_its_listing_leads_to_the_newest_one)
           X(a_listing_in_another_order_may_begin_with_consecutive_commits)
           X(threads_share_commits_and_an_edit_that_fails_leaves_nothing)
           X(foreign_files_and_missing_old_commits_change_nothing_and_a_damaged_commit_costs_only_itself)
           X(a_page_survives_the_loss_of_one_copy_and_the_loss_of_both_costs_only_its_rows)
           X(threads_share_the_request_for_a_page_and_a_long_loop_reads_ahead)
           X(a_reader_whose_pages_were_pruned_goes_on_in_the_newest_manifest)
           X(an_upload_counts_only_once_it_is_entered_and_not_after_prune_may_have_deleted_it)
           X(a_home_notices_an_archive_that_has_vanished_or_gone_back_by_one_commit)
           X(a_longer_archive_with_other_heartbeats_is_a_loss_unless_the_home_had_only_begun_its_own)
           X(the_homes_copy_stands_in_for_a_newest_commit_that_is_truncated)
           X(the_commits_after_a_loss_come_after_the_lost_ones_and_hide_none_of_them)
           X(the_manifest_is_encrypted_with_the_first_key_and_keeps_that_until_it_is_told))
