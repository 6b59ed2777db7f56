/* wal_disk_bench: a log in a real directory, for the tests of this folder. */
#ifndef T_WAL_DISK_BENCH_H
#define T_WAL_DISK_BENCH_H

#include "cmd/ddb-node/disk/wal/wal_disk.h"

#include <dirent.h>
#include <errno.h>
#include <ftw.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "check.h"
#include "base/clock.h"
#include "base/prng.h"
#include "base/fault.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "disk/wal/wal_disk_impl.h"

static int wake[2];
static char home[64], dir[80];

static void notify(void *arg)
{
	(void)arg;
	if (write(wake[1], "n", 1) != 1)
		abort();
}

static void failed(void *arg)
{
	(void)arg;
	if (write(wake[1], "f", 1) != 1)
		abort();
}

static uint64_t dice(void *arg)
{
	static uint64_t x = 88172645463325252u;

	(void)arg;
	return prng_roll(&x);
}

static struct wal_options options = { .first_bytes = 1 << 20, .segment_bytes = 4 << 20, .node = 1, .incarnation = 1,
	.random = dice };

static uint64_t seen, seen_last;

static void visit(void *arg, const struct wal_record *r)
{
	(void)arg;
	seen++;
	seen_last = r->slot;
}

static char event(void)
{
	char c = 0;

	if (read(wake[0], &c, 1) != 1)
		abort();
	return c;
}

static bool with_parity = true;

static struct wal *begin(struct wal_disk **d, enum wal_verdict *v)
{
	struct wal_io io;

	seen = 0;
	*d = wal_disk_open(dir, notify, failed, NULL);
	if (*d == NULL)
		return NULL;
	if (with_parity)
		wal_disk_parity_allow(*d);
	io = wal_disk_io(*d);
	return wal_open(&io, &options, visit, NULL, v);
}

static bool settle(struct wal_disk *d, struct wal *w)
{
	wal_flush(w);
	while (!wal_idle(w)) {
		if (wal_disk_is_left(d)) {
			wal_disk_write(d, w);
			continue;
		}
		if (event() == 'f')
			return false;
		wal_disk_poll(d, w);
	}
	return true;
}

static void end(struct wal_disk *d, struct wal *w)
{
	struct pollfd p = { .fd = wake[0], .events = POLLIN };

	wal_disk_close(d);
	wal_free(w);
	while (poll(&p, 1, 0) > 0)
		event();
}

static int count(const char *suffix)
{
	DIR *d = opendir(dir);
	struct dirent *e;
	int n = 0;

	while ((e = readdir(d)) != NULL)
		n += strlen(e->d_name) > strlen(suffix) && strcmp(e->d_name + strlen(e->d_name) - strlen(suffix), suffix) == 0;
	closedir(d);
	return n;
}

static int remove_one(const char *path, const struct stat *st, int kind, struct FTW *ftw)
{
	(void)st;
	(void)kind;
	(void)ftw;
	return remove(path);
}

static void fresh(void)
{
	nftw(dir, remove_one, 16, FTW_DEPTH | FTW_PHYS);
}

static void make_home(void)
{
	log_open("wal_disk");
	log_limit(getenv("VERBOSE") != NULL ? LOG_LEVEL_DEBUG : (enum log_level)0);
	/* Beside the build, not in /tmp: that may be memory. */
	snprintf(home, sizeof home, "build/tmp.wal_disk.XXXXXX");
	if (mkdtemp(home) == NULL || pipe(wake) != 0) {
		perror(home);
		exit(1);
	}
	snprintf(dir, sizeof dir, "%s/wal", home);
}

#endif
