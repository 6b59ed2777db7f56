/* file: atomic replacement, what is synced and in which order, and what a failure leaves. */
#include "base/file.h"

#include <assert.h>
#include <errno.h>
#include <libgen.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "check.h"

static char dir[] = "/tmp/ddb-file-XXXXXX", path[64], temp[64];
static char syncs[8]; /* a letter for each fsync: f a file, d a directory; in upper case if PATH.new was gone by then */
static int file_errno, dir_errno;

/* Replaces the one of the C library. */
int fsync(int fd)
{
	struct stat st;

	assert(fstat(fd, &st) == 0 && strlen(syncs) + 1 < sizeof syncs);
	syncs[strlen(syncs)] = (access(temp, F_OK) == 0 ? "fd" : "FD")[S_ISDIR(st.st_mode)];
	errno = S_ISDIR(st.st_mode) ? dir_errno : file_errno;
	return errno == 0 ? 0 : -1;
}

static void remove_all(void)
{
	unlink(path);
	unlink(temp);
	rmdir(dir);
}

/* The file says "old". */
static void begin(void)
{
	if (path[0] == '\0') {
		assert(mkdtemp(dir) != NULL);
		snprintf(path, sizeof path, "%s/f", dir);
		snprintf(temp, sizeof temp, "%s/f.new", dir);
		umask(022);
		atexit(remove_all);
	}
	memset(syncs, 0, sizeof syncs);
	file_errno = dir_errno = 0;
	CHECK_INT(file_replace(path, BYTES_LIT("old"), 0), 0);
}

static bool holds(const char *text)
{
	struct buf b = { 0 };
	bool same = file_read(path, &b) == 0 && bytes_is(buf_view(&b), text);

	buf_fini(&b);
	return same;
}

static int mode(void)
{
	struct stat st;

	return stat(path, &st) == 0 ? (int)(st.st_mode & 0777) : -1;
}

TEST(durable_syncs_the_file_before_the_rename_and_the_directory_after_it)
{
	begin();
	CHECK_STR(syncs, "");
	CHECK_INT(file_replace(path, BYTES_LIT("new"), FILE_DURABLE), 0);
	CHECK_STR(syncs, "fD");
	CHECK(holds("new"));
	CHECK_INT(mode(), 0644);
}

TEST(a_failed_sync_keeps_the_old_contents)
{
	begin();
	file_errno = EIO;
	CHECK_INT(file_replace(path, BYTES_LIT("new"), FILE_DURABLE), -1);
	CHECK_INT(errno, EIO);
	CHECK(holds("old") && access(temp, F_OK) != 0);
}

TEST(only_output_may_be_in_a_directory_without_fsync)
{
	begin();
	dir_errno = EINVAL;
	CHECK_INT(file_replace(path, BYTES_LIT("new"), FILE_DURABLE), -1);
	CHECK_INT(file_replace(path, BYTES_LIT("new"), FILE_DURABLE | FILE_OUTPUT), 0);
	dir_errno = EIO;
	CHECK_INT(file_replace(path, BYTES_LIT("new"), FILE_DURABLE | FILE_OUTPUT), -1);
}

TEST(a_secret_is_private_even_over_a_leftover)
{
	begin();
	CHECK_INT(file_replace(temp, BYTES_LIT("a longer leftover"), 0), 0);
	CHECK_INT(file_replace(path, BYTES_LIT("key"), FILE_SECRET), 0);
	CHECK(holds("key"));
	CHECK_INT(mode(), 0600);
}

TEST(streamed_contents_appear_at_the_commit_or_never)
{
	struct file_writer w;

	begin();
	CHECK(file_begin(&w, path, 0) == 0 && file_write_all(w.fd, BYTES_LIT("lost")) == 0);
	file_abort(&w);
	file_abort(&w);
	CHECK(holds("old") && access(temp, F_OK) != 0);
	CHECK(file_begin(&w, path, 0) == 0 && file_write_all(w.fd, BYTES_LIT("a")) == 0);
	CHECK(file_write_all(w.fd, BYTES_LIT("b")) == 0 && holds("old"));
	CHECK(file_commit(&w) == 0 && w.fd == -1 && holds("ab"));
}

TEST(output_keeps_its_mode_and_has_one_writer)
{
	struct file_writer w, second;

	begin();
	chmod(path, 0640);
	CHECK(file_begin(&w, path, FILE_OUTPUT) == 0 && file_write_all(w.fd, BYTES_LIT("first")) == 0);
	CHECK(file_begin(&second, path, FILE_OUTPUT) == -1 && errno == EWOULDBLOCK);
	file_remove_stale(path);
	CHECK(file_commit(&w) == 0 && holds("first"));
	CHECK_INT(mode(), 0640);
	CHECK_INT(file_replace(temp, BYTES_LIT("stale"), 0), 0);
	file_remove_stale(path);
	CHECK(access(temp, F_OK) != 0);
}

TEST(the_directory_of_a_path_is_that_of_dirname)
{
	static const char *const paths[] = { "", "a", "a/", "/", "///", "/a", "/a/", "a/b", "a//b//", "/a/b/c", "./a", "..", "../a" };

	for (size_t i = 0; i < sizeof paths / sizeof *paths; i++) {
		char *copy = strdup(paths[i]), *got = file_dir_of(paths[i]);

		CHECK_STR(got, dirname(copy));
		free(got);
		free(copy);
	}
}

TEST(the_name_of_a_path_follows_its_last_slash)
{
	CHECK_STR(file_name_of("/a/b.c"), "b.c");
	CHECK_STR(file_name_of("b"), "b");
	CHECK_STR(file_name_of("a/"), "");
}

CHECK_MAIN(X(the_directory_of_a_path_is_that_of_dirname) X(the_name_of_a_path_follows_its_last_slash)
	X(durable_syncs_the_file_before_the_rename_and_the_directory_after_it)
	X(a_failed_sync_keeps_the_old_contents) X(only_output_may_be_in_a_directory_without_fsync)
	X(a_secret_is_private_even_over_a_leftover) X(streamed_contents_appear_at_the_commit_or_never)
	X(output_keeps_its_mode_and_has_one_writer))
