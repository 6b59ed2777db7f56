/*
 * disk: how long a write and its fdatasync take when the logs of a cluster's nodes are all that a disk is used for.
 *
 *	disk [--writers N] [--rate N] [--size BYTES] [--time TIME] DIR
 *
 * Each writer writes into a file of its own that is there already, as a log does.  A sync that begins late because the one before took
 * long counts from the time when it was due, as requests of `ddb bench --rate` do.  Prints {"syncs", "p50_us", "p99_us", "max_us"}.
 */
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"

#define WRITERS_MAX 16u
#define FILE_BYTES (16u << 20)

struct writer {
	pthread_t thread;
	int fd;
	uint64_t size, every_us, until_us;
	uint64_t *took_us;
	size_t n;
	bool failed;
};

static void *run(void *arg)
{
	struct writer *w = arg;
	uint64_t due = clock_us(), off = 0;
	void *p = mem_new(w->size);

	/* A disk that cannot keep up is not asked for the rest. */
	for (uint64_t now = due; due < w->until_us && now < w->until_us && !w->failed; due += w->every_us, now = clock_us()) {
		if (now < due)
			nanosleep(&(struct timespec){ .tv_sec = (time_t)((due - now) / 1000000), .tv_nsec = (long)((due - now) % 1000000) * 1000 }, NULL);
		w->failed = pwrite(w->fd, p, w->size, (off_t)off) != (ssize_t)w->size || fdatasync(w->fd) != 0;
		w->took_us[w->n++] = clock_us() - due;
		off = off + 2 * w->size <= FILE_BYTES ? off + w->size : 0;
	}
	free(p);
	return NULL;
}

/* A file of zeros without a name.  -1 after saying why. */
static int make_file(const char *dir)
{
	int fd = open(dir, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
	uint8_t *zeros = mem_new(FILE_BYTES);

	if (fd < 0 || write(fd, zeros, FILE_BYTES) != (ssize_t)FILE_BYTES || fsync(fd) != 0) {
		log_err("%s: no file can be written there: %m", dir);
		if (fd >= 0)
			close(fd);
		fd = -1;
	}
	free(zeros);
	return fd;
}

static int ascending(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return x < y ? -1 : x > y;
}

static void report(const struct writer *w, size_t writers, size_t most)
{
	uint64_t *all = mem_new(writers * most * sizeof *all);
	size_t n = 0;

	for (size_t i = 0; i < writers; i++)
		for (size_t k = 0; k < w[i].n; k++)
			all[n++] = w[i].took_us[k];
	qsort(all, n, sizeof *all, ascending);
	printf("{\"syncs\": %zu, \"p50_us\": %llu, \"p99_us\": %llu, \"max_us\": %llu}\n", n, (unsigned long long)all[n / 2],
	       (unsigned long long)all[n * 99 / 100], (unsigned long long)all[n - 1]);
	free(all);
}

int main(int argc, char **argv)
{
	uint64_t writers = 3, rate = 500, size = 12288, ms = 10000;
	const struct opt opts[] = {
		OPT_U64(0, "writers", "N", "files written to at once (3)", &writers, 1, WRITERS_MAX),
		OPT_U64(0, "rate", "N", "syncs a second of each (500)", &rate, 1, 100000),
		OPT_SIZE(0, "size", "BYTES", "of a write (12K)", &size, 1, FILE_BYTES),
		OPT_MS(0, "time", "TIME", "how long (10s)", &ms, 100, 3600000),
		OPT_END
	};
	const struct opt_usage usage = {
		.program = "disk",
		.operands = "DIR",
		.what = "how long syncs of a disk take",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 1,
	};
	const char *dir = argv[opt_parse(&usage, argc, argv)];
	struct writer w[WRITERS_MAX] = { 0 };
	size_t most = ms * 1000 / (1000000 / rate) + 2;
	uint64_t until;
	bool failed = false;

	for (size_t i = 0; i < writers; i++) {
		w[i] = (struct writer){ .fd = make_file(dir), .size = size, .every_us = 1000000 / rate, .took_us = mem_new(most * sizeof(uint64_t)) };
		if (w[i].fd < 0)
			return 1;
	}
	until = clock_us() + ms * 1000;
	for (size_t i = 0; i < writers; i++) {
		w[i].until_us = until;
		if (pthread_create(&w[i].thread, NULL, run, &w[i]) != 0)
			abort();
	}
	for (size_t i = 0; i < writers; i++) {
		pthread_join(w[i].thread, NULL);
		failed = failed || w[i].failed;
	}
	if (failed)
		log_err("%s: a write failed", dir);
	else
		report(w, writers, most);
	for (size_t i = 0; i < writers; i++) {
		close(w[i].fd);
		free(w[i].took_us);
	}
	return failed;
}
