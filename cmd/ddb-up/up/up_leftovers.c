/*
 * The daemons of a supervisor that was killed die with it, but not at once: one may be in the middle of a sync, and it
 * holds its port and its directory until it has ended.  So all daemons inherit a shared lock on HOME/run, and the next
 * start waits until that lock is free.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"
#include "up/up.h"

#define WAIT_MS 10000
#define CLOSING_MS 200 /* a dying process does not lose all its locks at once */

static int open_run(const char *home)
{
	char *path = mem_fmt("%s/run", home);
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	free(path);
	return fd;
}

/* Closes fd, which may be -1. */
static bool becomes_free(int fd, int lock, uint64_t limit_ms)
{
	struct wait w = wait_begin(limit_ms, WAIT_LOCAL);
	bool in_time = true;

	if (fd < 0)
		return true;
	while (in_time && flock(fd, lock | LOCK_NB) != 0 && errno == EWOULDBLOCK)
		in_time = wait_more(&w);
	close(fd);
	return in_time;
}

/* No failure here stops the start: a daemon refuses a port or a directory that is still in use. */
void up_leftovers_await(const char *home)
{
	if (!becomes_free(open_run(home), LOCK_EX, WAIT_MS))
		log_warn("%s: a process of the previous run has not exited within %d s", home, WAIT_MS / 1000);
}

bool up_leftovers_node_has_ended(const char *home, const char *node)
{
	char *path = mem_fmt("%s/node-%s/lock", home, node);
	bool ended = becomes_free(open(path, O_RDONLY | O_CLOEXEC), LOCK_SH, CLOSING_MS);

	free(path);
	return ended;
}

/* A node that was started by hand has only the lock in its own directory. */
bool up_leftovers_have_ended(const char *home, uint64_t limit_ms)
{
	bool ended = becomes_free(open_run(home), LOCK_EX, limit_ms < WAIT_MS ? limit_ms : WAIT_MS);
	DIR *d = opendir(home);

	if (d == NULL)
		return ended;
	for (const struct dirent *e; ended && (e = readdir(d)) != NULL;)
		if (bytes_starts(bytes_str(e->d_name), BYTES_LIT("node-")))
			ended = up_leftovers_node_has_ended(home, e->d_name + strlen("node-"));
	closedir(d);
	return ended;
}

int up_leftovers_lock(const char *home)
{
	int fd = open_run(home);

	if (fd >= 0)
		flock(fd, LOCK_SH | LOCK_NB);
	return fd;
}

void up_leftovers_unlock(int fd)
{
	if (fd < 0)
		return;
	flock(fd, LOCK_UN); /* also for a job that has inherited it from a daemon */
	close(fd);
}
