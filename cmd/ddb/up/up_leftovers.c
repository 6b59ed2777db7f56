/*
 * The daemons of a supervisor that was killed die with it, but not at once: one may be in the middle of a sync, and it
 * holds its port and its directory until it has ended.  So all daemons inherit a shared lock on HOME/run, and the next
 * start waits until that lock is free.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"
#include "up/up.h"

#define WAIT_MS 10000

static int open_run(const char *home)
{
	char *path = mem_fmt("%s/run", home);
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	free(path);
	return fd;
}

/* No failure here stops the start: a daemon refuses a port or a directory that is still in use. */
void up_leftovers_await(const char *home)
{
	struct wait w = wait_begin(WAIT_MS, WAIT_LOCAL);
	int fd = open_run(home);

	if (fd < 0)
		return;
	while (flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
		if (!wait_more(&w)) {
			log_warn("%s: a process of the last run has not ended within %d s", home, WAIT_MS / 1000);
			break;
		}
	}
	close(fd);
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
