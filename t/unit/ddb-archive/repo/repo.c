/* cmd/ddb-archive/repo: names, and a repository in a directory: what is there, in which order, after kills and errors. */
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "check.h"
#include "cmd/ddb-archive/repo/repo_impl.h"
#include "base/prng.h"
#include "base/fault.h"
#include "base/mem.h"
#include "seed.h"

#define WRITERS 8

static char home[] = "/tmp/ddb-repo.XXXXXX";

static struct repo *open_dir(const char *name)
{
	char *url = mem_fmt("dir:%s/%s", home, name);
	struct buf why = { 0 };
	struct repo *r = repo_open(&(struct repo_options){ .url = url }, &why);

	if (r == NULL)
		printf("# %.*s\n", (int)why.n, (char *)why.p);
	buf_fini(&why);
	free(url);
	return r;
}

/* Does get give exactly this? */
static bool holds(struct repo *r, const char *name, const char *text)
{
	struct buf b = { 0 };
	bool yes;

	buf_str(&b, "before ");
	yes = repo_get(r, name, &b) == REPO_OK && bytes_is(buf_view(&b), text);
	buf_fini(&b);
	return yes;
}

static enum repo_result get(struct repo *r, const char *name)
{
	struct buf b = { 0 };
	enum repo_result result;

	buf_str(&b, "before");
	result = repo_get(r, name, &b);
	CHECK(result == REPO_OK || (b.n == 0 && !b.over));
	buf_fini(&b);
	return result;
}

static bool add(void *arg, const char *name, uint64_t bytes)
{
	buf_fmt(arg, "%s:%llu ", name, (unsigned long long)bytes);
	return true;
}

static bool add_one(void *arg, const char *name, uint64_t bytes)
{
	add(arg, name, bytes);
	return false;
}

static void check_list(struct repo *r, const char *prefix, const char *after, const char *wanted)
{
	struct buf b = { 0 };

	CHECK_INT(repo_list(r, prefix, after, add, &b), REPO_OK);
	buf_u8(&b, 0);
	CHECK_STR((char *)b.p, wanted);
	buf_fini(&b);
}

/* The number of files in _tmp. */
static int leftovers(const char *name)
{
	char *command = mem_fmt("ls %s/%s/_tmp | wc -l", home, name), line[16] = "";
	FILE *f = popen(command, "r");

	CHECK(f != NULL && fgets(line, sizeof line, f) != NULL);
	pclose(f);
	free(command);
	return atoi(line);
}

TEST(names)
{
	static const char *const good[] = { "a", "0", "t/7/log/2.wz", "a.b-c/...", ".a", "a/-", "AWSDynamoDB/_started", "a b", "\xc3\xbc", "_tmp.json" };
	static const char *const bad[] = { "", "/", "/a", "a/", "a//b", ".", "..", "a/..", "../a", "a/./b", "a\n", "\x7f", "\xfc", "_tmp", "a/_tmp/b" };
	char *part = mem_new(REPO_PART_BYTES_MAX + 2), *whole = mem_new(REPO_NAME_BYTES_MAX + 2);
	struct repo *r = open_dir("names");

	for (size_t i = 0; i < sizeof good / sizeof *good; i++)
		CHECK(repo_is_name(good[i]));
	for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
		if (repo_is_name(bad[i]) || repo_put(r, bad[i], BYTES_LIT("x")) != REPO_FAILED || get(r, bad[i]) != REPO_FAILED ||
		    repo_delete(r, bad[i]) != REPO_FAILED)
			CHECK_STR(bad[i], "refused");
	}
	memset(part, 'a', REPO_PART_BYTES_MAX);
	CHECK(repo_is_name(part));
	part[REPO_PART_BYTES_MAX] = 'a';
	CHECK(!repo_is_name(part));
	for (size_t i = 0; i < REPO_NAME_BYTES_MAX; i++)
		whole[i] = i % 2 == 0 ? 'a' : '/';
	whole[REPO_NAME_BYTES_MAX - 1] = 'a';
	CHECK(repo_is_name(whole));
	strcpy(whole + REPO_NAME_BYTES_MAX - 1, "/a");
	CHECK(!repo_is_name(whole));
	CHECK_INT(repo_list(r, "../", NULL, add, NULL), REPO_FAILED);
	CHECK_INT(repo_list(r, "/", NULL, add, NULL), REPO_FAILED);
	CHECK_INT(repo_list(r, "a\t", NULL, add, NULL), REPO_FAILED);
	repo_close(r);
	free(part);
	free(whole);
}

TEST(an_object_is_written_once)
{
	struct repo *r = open_dir("once"), *other = open_dir("once");

	CHECK_INT(get(r, "t/1"), REPO_ABSENT);
	CHECK_INT(repo_delete(r, "t/1"), REPO_OK);
	check_list(r, "", NULL, "");
	CHECK_INT(repo_put(r, "t/1", BYTES_LIT("one")), REPO_OK);
	CHECK(holds(r, "t/1", "one"));
	CHECK(holds(other, "t/1", "one"));
	CHECK_INT(repo_put(other, "t/1", BYTES_LIT("one")), REPO_OK);
	CHECK_INT(repo_put(other, "t/1", BYTES_LIT("two")), REPO_EXISTS);
	CHECK(strstr(repo_why(other), "t/1") != NULL);
	CHECK_INT(repo_put(other, "t/1", BYTES_LIT("")), REPO_EXISTS);
	CHECK(holds(r, "t/1", "one"));
	CHECK_INT(repo_put(r, "empty", BYTES_NONE), REPO_OK);
	CHECK(holds(r, "empty", ""));
	CHECK_INT(repo_delete(r, "t/1"), REPO_OK);
	CHECK_INT(get(other, "t/1"), REPO_ABSENT);
	CHECK_INT(repo_put(other, "t/1", BYTES_LIT("two")), REPO_OK);
	CHECK_INT(leftovers("once"), 0);
	repo_close(r);
	repo_close(other);
}

TEST(a_range_beyond_the_end_is_damage)
{
	struct repo *r = open_dir("range");
	struct buf b = { 0 };

	CHECK_INT(repo_put(r, "a", BYTES_LIT("0123")), REPO_OK);
	CHECK_INT(repo_get_part(r, "a", 1, 3, &b), REPO_OK);
	CHECK(bytes_is(buf_view(&b), "123"));
	CHECK_INT(repo_get_part(r, "a", 0, 5, &b), REPO_DAMAGED);
	CHECK_INT(b.n, 0);
	buf_fini(&b);
	repo_close(r);
}

TEST(a_name_is_no_directory_of_others)
{
	struct repo *r = open_dir("folders");

	CHECK_INT(repo_put(r, "a/b", BYTES_LIT("x")), REPO_OK);
	CHECK_INT(get(r, "a"), REPO_ABSENT);
	CHECK_INT(repo_delete(r, "a"), REPO_OK);
	CHECK_INT(repo_put(r, "a", BYTES_LIT("x")), REPO_FAILED);
	CHECK_INT(repo_put(r, "a/b/c", BYTES_LIT("x")), REPO_FAILED);
	CHECK_INT(get(r, "a/b/c"), REPO_ABSENT);
	CHECK(holds(r, "a/b", "x"));
	repo_close(r);
}

TEST(objects_have_a_largest_size)
{
	struct repo *r = open_dir("large");
	uint8_t *p = mem_new(REPO_OBJECT_BYTES_MAX + 1);
	struct buf b = { .max = 1000 };

	CHECK_INT(repo_put(r, "most", (struct bytes){ p, REPO_OBJECT_BYTES_MAX }), REPO_OK);
	CHECK_INT(repo_put(r, "most", (struct bytes){ p, REPO_OBJECT_BYTES_MAX }), REPO_OK);
	CHECK_INT(repo_put(r, "more", (struct bytes){ p, REPO_OBJECT_BYTES_MAX + 1 }), REPO_FAILED);
	CHECK_INT(repo_get(r, "most", &b), REPO_FAILED);
	CHECK(b.n == 0 && !b.over);
	buf_fini(&b);
	free(p);
	repo_close(r);
}

TEST(lists_are_in_order_of_bytes)
{
	struct repo *r = open_dir("order");
	static const char *const names[] = { "a/b", "a-b", "a.b", "a0", "a/a/c", "a/b.c", "b", "a/a-c" };
	struct buf b = { 0 };

	for (size_t i = 0; i < sizeof names / sizeof *names; i++)
		CHECK_INT(repo_put(r, names[i], bytes_str(names[i])), REPO_OK);
	check_list(r, "", NULL, "a-b:3 a.b:3 a/a-c:5 a/a/c:5 a/b:3 a/b.c:5 a0:2 b:1 ");
	check_list(r, "a/", NULL, "a/a-c:5 a/a/c:5 a/b:3 a/b.c:5 ");
	check_list(r, "a/a", NULL, "a/a-c:5 a/a/c:5 ");
	check_list(r, "a/a/c", NULL, "a/a/c:5 ");
	check_list(r, "a/a/c/", NULL, "");
	check_list(r, "c/d/", NULL, "");
	check_list(r, "", "a/a-c", "a/a/c:5 a/b:3 a/b.c:5 a0:2 b:1 ");
	check_list(r, "a", "a/b", "a/b.c:5 a0:2 ");
	check_list(r, "", "b", "");
	CHECK_INT(repo_list(r, "a/", "a/a/c", add_one, &b), REPO_OK);
	CHECK(bytes_is(buf_view(&b), "a/b:3 "));
	buf_fini(&b);
	repo_close(r);
}

#define SOME 60

static int name_cmp(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

/* Random trees, prefixes and starts, compared with a sorted list of names. */
TEST(lists_are_what_was_put)
{
	uint64_t seed = seed_get(), dice = prng_seed(seed);
	int before = check_failures;
	char *names[SOME], folder[32];

	for (int round = 0; round < CHECK_ROUNDS(10); round++) {
		struct repo *r;

		snprintf(folder, sizeof folder, "random%d", round);
		r = open_dir(folder);
		for (size_t i = 0; i < SOME; i++) {
			struct buf b = { 0 };

			/* Folders and objects end differently, so none is both. */
			for (uint64_t k = prng_below(&dice, 4); k > 0; k--)
				buf_fmt(&b, "%c%c/", "ab"[prng_below(&dice, 2)], "-.0a"[prng_below(&dice, 4)]);
			buf_fmt(&b, "%c%c1", "ab"[prng_below(&dice, 2)], "-.0a"[prng_below(&dice, 4)]);
			names[i] = mem_copy(b.p, b.n);
			buf_fini(&b);
			CHECK_INT(repo_put(r, names[i], BYTES_LIT("x")), REPO_OK);
		}
		qsort(names, SOME, sizeof *names, name_cmp);
		for (int k = 0; k < 50; k++) {
			const char *from = names[prng_below(&dice, SOME)], *after = prng_below(&dice, 2) != 0 ? names[prng_below(&dice, SOME)] : NULL;
			char *prefix = mem_copy(from, prng_below(&dice, strlen(from)));
			struct buf wanted = { 0 };

			for (size_t i = 0; i < SOME; i++)
				if ((i == 0 || strcmp(names[i], names[i - 1]) != 0) && strncmp(names[i], prefix, strlen(prefix)) == 0 &&
				    (after == NULL || strcmp(names[i], after) > 0))
					add(&wanted, names[i], 1);
			buf_u8(&wanted, 0);
			check_list(r, prefix, after, (char *)wanted.p);
			buf_fini(&wanted);
			free(prefix);
		}
		for (size_t i = 0; i < SOME; i++)
			free(names[i]);
		repo_close(r);
	}
	if (check_failures > before)
		printf("# SEED=%llu\n", (unsigned long long)seed);
}

/* What repo_put gives in another process, while a fault is armed; -1 if it was killed. */
static int put_elsewhere(const char *folder, const char *name, const char *text, const char *fault)
{
	int status;
	pid_t pid;

	fflush(stdout);
	pid = fork();
	if (pid == 0) {
		struct repo *r = open_dir(folder);

		freopen("/dev/null", "w", stderr);
		_exit(fault_arm(fault) == 0 ? (int)repo_put(r, name, bytes_str(text)) : 99);
	}
	CHECK_INT(waitpid(pid, &status, 0), pid);
	return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

TEST(a_killed_put_leaves_all_or_nothing)
{
	struct repo *r = open_dir("killed");

	CHECK_INT(repo_put(r, "a", BYTES_LIT("a")), REPO_OK);
	CHECK_INT(put_elsewhere("killed", "b/1", "b", "repo.write:kill:1"), -1);
	CHECK_INT(put_elsewhere("killed", "b/1", "b", "repo.link:kill:1"), -1);
	CHECK_INT(leftovers("killed"), 1);               /* the second put has removed what the first one left */
	check_list(r, "", NULL, "a:1 ");
	CHECK_INT(get(r, "b/1"), REPO_ABSENT);
	CHECK_INT(put_elsewhere("killed", "b/1", "b", "repo.sync:kill:1"), -1);
	check_list(r, "", NULL, "a:1 b/1:1 ");
	CHECK_INT(put_elsewhere("killed", "b/1", "b", NULL), REPO_OK);
	CHECK_INT(leftovers("killed"), 0);
	repo_close(r);
}

TEST(disk_errors_are_told_and_leave_nothing)
{
	struct repo *r = open_dir("errors");

	CHECK_INT(put_elsewhere("errors", "a/1", "a", "repo.write:ENOSPC:1"), REPO_FULL);
	CHECK_INT(put_elsewhere("errors", "a/1", "a", "repo.link:EACCES:1"), REPO_REFUSED);
	check_list(r, "", NULL, "");
	/* The second sync is that of the directory above. */
	CHECK_INT(put_elsewhere("errors", "a/1", "a", "repo.sync:EIO:2"), REPO_FAILED);
	CHECK_INT(put_elsewhere("errors", "a/1", "b", "repo.read:EIO:1"), REPO_FAILED);
	CHECK_INT(leftovers("errors"), 0);
	repo_close(r);
}

TEST(one_of_many_writers_wins)
{
	struct repo *r = open_dir("race");
	int won = 0, status, winner = -1;
	int start[2];
	pid_t pids[WRITERS];

	CHECK_INT(pipe(start), 0);
	fflush(stdout);
	for (int i = 0; i < WRITERS; i++) {
		pids[i] = fork();
		if (pids[i] == 0) {
			struct repo *own = open_dir("race");
			char text[] = { (char)('0' + i), '\0' }, c;

			close(start[1]);
			_exit(read(start[0], &c, 1) == 0 ? (int)repo_put(own, "new/folder/one", bytes_str(text)) : 99);
		}
	}
	close(start[0]);
	close(start[1]);                                 /* go */
	for (int i = 0; i < WRITERS; i++) {
		CHECK_INT(waitpid(pids[i], &status, 0), pids[i]);
		CHECK(WIFEXITED(status) && (WEXITSTATUS(status) == REPO_OK || WEXITSTATUS(status) == REPO_EXISTS));
		if (WIFEXITED(status) && WEXITSTATUS(status) == REPO_OK) {
			won++;
			winner = i;
		}
	}
	CHECK_INT(won, 1);
	CHECK(holds(r, "new/folder/one", (char[]){ (char)('0' + winner), '\0' }));
	CHECK_INT(leftovers("race"), 0);
	repo_close(r);
}

TEST(what_cannot_be_opened)
{
	static const char *const urls[] = { "dir:", "dir:/nowhere/at/all", "dir:/dev/null", "/var/backups", "ftp://x/", "" };

	for (size_t i = 0; i < sizeof urls / sizeof *urls; i++) {
		struct buf why = { 0 };
		struct repo *r = repo_open(&(struct repo_options){ .url = urls[i] }, &why);

		if (r != NULL || why.n == 0)
			CHECK_STR(urls[i], "refused with a reason");
		repo_close(r);
		buf_fini(&why);
	}
}

/* --- probe.  A repository of one object that overwrites, or forgets to delete. */

struct sloppy {
	struct repo repo;
	char text[16], name[64];
	bool overwrites, keeps;
};

static enum repo_result sloppy_put(struct repo *r, const char *name, struct bytes data, enum repo_put_mode mode)
{
	struct sloppy *s = (struct sloppy *)r;

	(void)mode;
	if (s->name[0] != '\0' && !s->overwrites)
		return REPO_EXISTS;
	snprintf(s->name, sizeof s->name, "%s", name);
	snprintf(s->text, sizeof s->text, "%.*s", (int)data.n, (const char *)data.p);
	return REPO_OK;
}

static enum repo_result sloppy_get(struct repo *r, const char *name, uint64_t from, size_t n, struct buf *out)
{
	struct sloppy *s = (struct sloppy *)r;

	(void)from, (void)n;
	if (strcmp(s->name, name) != 0)
		return REPO_ABSENT;
	buf_str(out, s->text);
	return REPO_OK;
}

static enum repo_result sloppy_delete(struct repo *r, const char *name)
{
	struct sloppy *s = (struct sloppy *)r;

	(void)name;
	if (!s->keeps)
		s->name[0] = '\0';
	return REPO_OK;
}

static enum repo_result sloppy_list(struct repo *r, const struct repo_listing *l)
{
	struct sloppy *s = (struct sloppy *)r;

	l->each(l->arg, s->name, strlen(s->text));
	return REPO_OK;
}

TEST(an_object_is_encrypted_with_a_chosen_key_and_stored_in_a_second_step)
{
	char *url = mem_fmt("dir:%s/steps", home), *keys = mem_fmt("%s/steps.key", home);
	struct buf why = { 0 }, old = { 0 }, new = { 0 }, plain = { 0 }, names = { 0 };
	struct repo *r;

	for (int i = 0; i < 2; i++)
		CHECK_INT(encrypt_edit_keys(NULL, keys, &(struct encrypt_edit){ .generate = true, .remove = KEYRING_NONE }, &why), 0);
	r = repo_open(&(struct repo_options){ .url = url, .key_file = keys }, &why);
	CHECK_INT(repo_encrypt(r, "d/b", repo_key_at(r, 1), BYTES_LIT("text"), &old), REPO_OK);
	CHECK_INT(repo_encrypt(r, "d/b", KEYRING_NONE, BYTES_LIT("text"), &new), REPO_OK);
	CHECK(encrypt_id_of(buf_view(&old)) == repo_key_at(r, 1) && encrypt_id_of(buf_view(&new)) == repo_key(r));
	CHECK_INT(repo_encrypt(r, "d/b", 12345, BYTES_LIT("text"), &plain), REPO_NO_KEY);
	CHECK_INT(repo_decrypt(r, "d/other", buf_view(&old), &plain), REPO_DAMAGED);
	CHECK_INT(repo_decrypt(r, "d/b", buf_view(&old), &plain), REPO_OK);
	CHECK(bytes_is(buf_view(&plain), "text"));

	CHECK_INT(repo_put_stored(r, "d/b", buf_view(&old), REPO_UNIQUE), REPO_OK);
	CHECK_INT(repo_put_stored(r, "d/b", buf_view(&new), REPO_IF_ABSENT), REPO_OK);
	CHECK_INT(repo_put_stored(r, "d/b", BYTES_LIT("other"), REPO_IF_ABSENT), REPO_EXISTS);
	CHECK(holds(r, "d/b", "text"));
	CHECK_INT(repo_put_stored(r, "d/a", BYTES_LIT("plain"), REPO_UNIQUE), REPO_OK);
	CHECK_INT(repo_list_first(r, "d/", 1, add_one, &names), REPO_OK);
	CHECK(bytes_is(buf_view(&names), "d/a:5 ") && !repo_last_is_cold(r));
	repo_close(r);
	buf_fini(&old), buf_fini(&new), buf_fini(&plain), buf_fini(&names), buf_fini(&why);
	free(url), free(keys);
}

TEST(probe_knows_who_keeps_the_rules)
{
	static const struct repo_kind kind = { .put = sloppy_put, .get = sloppy_get, .delete = sloppy_delete, .list = sloppy_list };
	struct sloppy good = { .repo.kind = &kind }, overwrites = { .repo.kind = &kind, .overwrites = true },
	              keeps = { .repo.kind = &kind, .keeps = true };
	struct repo *r = open_dir("probe");

	good.repo.shared = overwrites.repo.shared = keeps.repo.shared = r->shared;
	CHECK_INT(repo_probe(r, REPO_PROBE_RULES, &(const char *){ NULL }), REPO_OK);
	check_list(r, "", NULL, "");
	CHECK_INT(repo_probe(&good.repo, REPO_PROBE_RULES, &(const char *){ NULL }), REPO_OK);
	CHECK_INT(repo_probe(&overwrites.repo, REPO_PROBE_RULES, &(const char *){ NULL }), REPO_FAILED);
	CHECK(strstr(repo_why(&overwrites.repo), "overwritten") != NULL);
	CHECK_STR(overwrites.name, "");
	CHECK_INT(repo_probe(&keeps.repo, REPO_PROBE_RULES, &(const char *){ NULL }), REPO_FAILED);
	CHECK(strstr(repo_why(&keeps.repo), "still there") != NULL);
	repo_close(r);
}

static void test_a_fence_ends_all_changes(void)
{
	char *url = mem_fmt("dir:%s/fenced", home);
	struct buf why = { 0 };
	struct repo *old = repo_open(&(struct repo_options){ .url = url, .fence = "c/fenced" }, &why);
	struct repo *successor = open_dir("fenced");

	CHECK_INT(repo_put(old, "c/a", BYTES_LIT("a")), REPO_OK);
	CHECK_INT(repo_put(successor, "c/fenced", BYTES_LIT("x")), REPO_OK);
	old->shared->unfenced.until_ms -= REPO_FENCE_MS; /* so much time passes */
	CHECK_INT(repo_put(old, "c/b", BYTES_LIT("b")), REPO_REFUSED);
	CHECK(strstr(repo_why(old), "ddb rescue") != NULL);
	CHECK_INT(repo_delete(old, "c/a"), REPO_REFUSED);
	CHECK_INT(repo_discard(old, "c/a"), REPO_REFUSED);
	CHECK_INT(repo_purge(old, "c/a"), REPO_REFUSED);
	CHECK_INT(repo_delete(old, "c/fenced"), REPO_REFUSED);
	CHECK(holds(old, "c/a", "a"));
	CHECK_INT(get(old, "c/b"), REPO_ABSENT);
	CHECK_INT(repo_delete(successor, "c/fenced"), REPO_OK);
	CHECK_INT(repo_delete(old, "c/a"), REPO_OK);
	repo_close(old);
	repo_close(successor);
	free(url);
}

#define TESTS                                                                                                          \
	X(names)                                                                                                       \
	X(an_object_is_written_once)                                                                                   \
	X(a_range_beyond_the_end_is_damage)                                                                            \
	X(a_name_is_no_directory_of_others)                                                                            \
	X(objects_have_a_largest_size)                                                                                 \
	X(lists_are_in_order_of_bytes)                                                                                 \
	X(lists_are_what_was_put)                                                                                      \
	X(a_killed_put_leaves_all_or_nothing)                                                                          \
	X(disk_errors_are_told_and_leave_nothing)                                                                      \
	X(one_of_many_writers_wins)                                                                                    \
	X(a_fence_ends_all_changes)                                                                                    \
	X(what_cannot_be_opened)                                                                                       \
	X(an_object_is_encrypted_with_a_chosen_key_and_stored_in_a_second_step)                                        \
	X(probe_knows_who_keeps_the_rules)

int main(int argc, char **argv)
{
	char *remove;

	if (mkdtemp(home) == NULL)
		return 1;
	TESTS
	remove = mem_fmt("rm -rf %s", home);
	if (system(remove) != 0)
		return 1;
	free(remove);
	return check_failures > 0;
}
