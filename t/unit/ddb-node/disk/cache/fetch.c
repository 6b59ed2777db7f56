/* fetch, readers: reads that miss, with real files and threads. */
#include "cmd/ddb-node/disk/cache/fetch.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/fault.h"
#include "base/file.h"
#include "base/mem.h"
#include "check.h"
#include "cmd/ddb-node/disk/cache/readers.h"

#define FILE_BYTES (1u << 20)
#define COLD "store.fetch:EIO:1000000000" /* armed, and never due */

static char path[] = "/tmp/ddb-fetch-XXXXXX";
static int wake;

static void notify(void *arg)
{
	(void)arg;
	eventfd_write(wake, 1);
}

static void count_ready(void *arg)
{
	++*(unsigned *)arg;
}

static void await_notice(void)
{
	eventfd_t n;

	if (poll(&(struct pollfd){ .fd = wake, .events = POLLIN }, 1, 30000) != 1)
		abort();
	eventfd_read(wake, &n);
}

static void run_until(struct fetcher *f, const unsigned *ready, unsigned n)
{
	while (*ready < n) {
		await_notice();
		fetch_poll(f);
	}
}

/* Each word of the file has its offset. */
static void make_file(void)
{
	struct buf b = { 0 };
	int fd = mkstemp(path);

	while (b.n < FILE_BYTES)
		buf_u64(&b, b.n);
	CHECK_INT(file_write_all(fd, buf_view(&b)), 0);
	close(fd);
	buf_fini(&b);
}

static enum fetch_result read_word(struct fetcher *f, struct fetch_file *file, struct store_attempt *a, uint64_t at)
{
	struct fetch_range r = { at, 8 }, got;
	enum fetch_result result;
	uint8_t word[8];

	fetch_attempt(f, a);
	result = fetch_read(file, r, r, word, &got);
	fetch_attempt(f, NULL);
	CHECK(result != FETCH_OK || load_u64(word) == at);
	return result;
}

static enum fetch_result read_twice(struct fetcher *f, struct fetch_file *file, uint64_t at)
{
	struct store_attempt a = { 0 };
	enum fetch_result r;
	unsigned ready = 0;
	int error;

	CHECK_INT(read_word(f, file, &a, at), FETCH_MISSED);
	CHECK(a.missed);
	fetch_await(a.wait, count_ready, &ready);
	run_until(f, &ready, 1);
	r = read_word(f, file, &a, at);
	error = errno;
	fetch_release(a.wait);
	errno = error;
	return r;
}

static struct fetcher *begin(const char *fault, unsigned files_max)
{
	CHECK_INT(fault_arm(fault), 0);
	return fetch_new(files_max, notify, NULL);
}

TEST(a_miss_is_fetched_and_stays_until_its_wait_is_released)
{
	struct fetcher *f = begin(COLD, 16);
	struct fetch_file *file = fetch_open(f, path);
	struct store_attempt a = { 0 }, same = { 0 }, later = { 0 };
	unsigned ready = 0;

	CHECK_INT(read_word(f, file, &a, 800), FETCH_MISSED);
	CHECK_INT(read_word(f, file, &a, 80000), FETCH_MISSED);
	CHECK_INT(read_word(f, file, &same, 800), FETCH_MISSED);
	CHECK_INT(fetch_totals(f).reads, 2);
	fetch_await(a.wait, count_ready, &ready);
	fetch_await(same.wait, count_ready, &ready);
	run_until(f, &ready, 2);
	fetch_release(same.wait);
	CHECK_INT(read_word(f, file, &later, 800), FETCH_OK);
	CHECK_INT(read_word(f, file, &later, 80000), FETCH_OK);
	CHECK(!later.missed && later.wait == NULL);
	fetch_await(a.wait, count_ready, &ready); /* it is over already */
	CHECK_INT(ready, 2);
	run_until(f, &ready, 3);
	fetch_release(a.wait);
	CHECK_INT(fetch_totals(f).held_bytes, 0);
	CHECK_INT(read_twice(f, file, 800), FETCH_OK);
	fetch_close(file);
	fetch_free(f);
}

TEST(the_page_cache_serves_an_open_file_without_a_thread)
{
	struct fetcher *f = begin(NULL, 16);
	struct fetch_file *file = fetch_open(f, path);
	struct store_attempt a = { 0 };

	CHECK_INT(read_twice(f, file, 0), FETCH_OK); /* a thread opens it */
	if (read_word(f, file, &a, 4096) == FETCH_MISSED)
		printf("# this file system cannot read without waiting\n");
	else
		CHECK_INT(fetch_totals(f).reads, 1);
	fetch_release(a.wait);
	fetch_close(file);
	fetch_free(f);
}

TEST(what_has_left_the_page_cache_is_fetched_from_the_disk)
{
	enum { READS = 50 };
	struct fetcher *f = begin(NULL, 16);
	struct fetch_file *file = fetch_open(f, path);
	struct store_attempt a[READS] = { { 0 } };
	unsigned missed = 0, ready = 0;
	int fd = open(path, O_RDONLY);

	CHECK_INT(read_twice(f, file, 0), FETCH_OK);
	CHECK(fsync(fd) == 0 && posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED) == 0);
	for (unsigned i = 0; i < READS; i++)
		if (read_word(f, file, &a[i], 16384 * i) == FETCH_MISSED) {
			fetch_await(a[i].wait, count_ready, &ready);
			missed++;
		}
	run_until(f, &ready, missed);
	posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
	for (unsigned i = 0; i < READS; i++)
		CHECK(a[i].wait == NULL || read_word(f, file, &a[i], 16384 * i) == FETCH_OK);
	for (unsigned i = 0; i < READS; i++) { /* these are never polled */
		read_word(f, file, &a[i], 16384 * i + 8192);
		fetch_release(a[i].wait);
	}
	printf("# %u of %d reads have missed\n", missed, READS);
	close(fd);
	fetch_close(file);
	fetch_free(f);
}

TEST(errors_reach_the_reader)
{
	struct fetcher *f = begin("store.fetch:EIO:1", 16);
	struct fetch_file *file = fetch_open(f, path), *missing = fetch_open(f, "/nonexistent/file");

	CHECK(read_twice(f, file, 0) == FETCH_FAILED && errno == EIO);
	CHECK(read_twice(f, missing, 0) == FETCH_FAILED && errno == ENOENT);
	CHECK_INT(read_twice(f, file, FILE_BYTES - 4), FETCH_SHORT);
	CHECK_INT(read_word(f, file, NULL, FILE_BYTES - 4), FETCH_SHORT);
	CHECK_INT(read_word(f, file, NULL, 16), FETCH_OK);
	fetch_close(file);
	fetch_close(missing);
	fetch_free(f);
}

TEST(a_probe_leaves_the_attempt_alone)
{
	struct fetcher *f = begin(COLD, 16);
	struct fetch_file *file = fetch_open(f, path);
	struct store_attempt a = { 0 };

	fetch_probe(f, true);
	CHECK_INT(read_word(f, file, &a, 8), FETCH_MISSED);
	CHECK_INT(read_word(f, file, NULL, 8), FETCH_MISSED);
	fetch_probe(f, false);
	CHECK(!a.missed && a.wait == NULL && fetch_totals(f).reads == 0);
	fetch_close(file);
	fetch_free(f);
}

static unsigned descriptors(void)
{
	DIR *d = opendir("/proc/self/fd");
	unsigned n = 0;

	while (readdir(d) != NULL)
		n++;
	closedir(d);
	return n;
}

TEST(many_files_share_few_descriptors_and_may_be_closed_while_they_are_read)
{
	enum { FILES = 100, LIMIT = 8 };
	unsigned before = descriptors(), ready = 0;
	struct fetcher *f = begin(COLD, LIMIT);
	struct store_attempt a[FILES] = { { 0 } };
	struct fetch_file *file[FILES];

	for (unsigned i = 0; i < FILES; i++) {
		file[i] = fetch_open(f, path);
		CHECK_INT(read_word(f, file[i], &a[i], 8 * i), FETCH_MISSED);
		fetch_await(a[i].wait, count_ready, &ready);
	}
	for (unsigned i = 0; i < FILES; i += 2)
		fetch_close(file[i]);
	run_until(f, &ready, FILES);
	CHECK(descriptors() <= before + LIMIT);
	for (unsigned i = 0; i < FILES; i++) {
		CHECK(i % 2 == 0 || read_word(f, file[i], &a[i], 8 * i) == FETCH_OK);
		CHECK(i % 2 == 0 || read_word(f, file[i], &a[i], 8000) == FETCH_MISSED);
		fetch_release(a[i].wait);
		if (i % 2 == 1)
			fetch_close(file[i]);
	}
	fetch_free(f);
	CHECK_INT(descriptors(), before);
	CHECK_INT(ready, FILES);
}

/* The only thread waits in the opening of a FIFO until all jobs are queued. */
TEST(a_quiet_table_overtakes_a_flood)
{
	enum { FLOOD = 50 };
	char *fifo = mem_fmt("%s.fifo", path);
	struct readers_job job[FLOOD + 2], *done;
	uint8_t room[FLOOD + 2][8];
	unsigned seen = 0, place = 0;
	struct readers *r;
	int writer;

	CHECK_INT(fault_arm(NULL), 0);
	CHECK_INT(mkfifo(fifo, 0600), 0);
	r = readers_new(1, notify, NULL);
	for (unsigned i = 0; i < FLOOD + 2; i++) {
		job[i] = (struct readers_job){ .path = i == 0 ? fifo : path, .file.fd = -1, .n = 8, .to = room[i] };
		job[i].table = i <= FLOOD ? 1 : 2;
		readers_submit(r, &job[i]);
	}
	writer = open(fifo, O_WRONLY);
	while (seen < FLOOD + 2) {
		await_notice();
		for (done = readers_done(r); done != NULL; done = done->next, seen++)
			place = done->table == 2 ? seen : place;
	}
	CHECK(place > 0 && place < 6);
	CHECK(readers_free(r) == NULL);
	close(writer);
	unlink(fifo);
	free(fifo);
}

int main(int argc, char **argv)
{
	wake = eventfd(0, EFD_CLOEXEC);
	make_file();
	X(a_miss_is_fetched_and_stays_until_its_wait_is_released)
	X(the_page_cache_serves_an_open_file_without_a_thread)
	X(what_has_left_the_page_cache_is_fetched_from_the_disk)
	X(errors_reach_the_reader)
	X(a_probe_leaves_the_attempt_alone)
	X(many_files_share_few_descriptors_and_may_be_closed_while_they_are_read)
	X(a_quiet_table_overtakes_a_flood)
	unlink(path);
	return check_failures > 0;
}
