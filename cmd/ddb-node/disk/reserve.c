#include "disk/reserve.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"

static char path[PATH_MAX]; /* "": none was opened; static, because a signal handler may spend it */

static uint64_t size(const struct reserve *r)
{
	return r->room.floor / 4;
}

static void allocate(struct reserve *r)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	bool there = fd >= 0 && fallocate(fd, 0, 0, (off_t)size(r)) == 0;

	r->never = fd >= 0 && !there && errno == EOPNOTSUPP;
	if (fd >= 0)
		close(fd);
	if (!there)
		unlink(path);
}

uint64_t reserve_held(void)
{
	struct stat st;

	return stat(path, &st) == 0 ? (uint64_t)st.st_size : 0;
}

bool reserve_spend(void)
{
	int err = errno;
	bool spent = path[0] != '\0' && unlink(path) == 0;

	errno = err;
	return spent;
}

bool reserve_check(struct reserve *r, uint64_t owed)
{
	if (!diskfree_of(r->dir, &r->room))
		return false; /* the next write will report the error */
	if (!r->never && r->room.free >= r->room.floor + 2 * size(r) && access(path, F_OK) != 0)
		allocate(r);
	r->full = r->room.free < r->room.floor + owed + (r->full ? size(r) : 0);
	return r->full;
}

void reserve_open(struct reserve *r, const char *dir)
{
	*r = (struct reserve){ .dir = dir, .never = !file_is_syncing() };
	if ((size_t)snprintf(path, sizeof path, "%s/reserve", dir) >= sizeof path) {
		path[0] = '\0';
		r->never = true;
	}
	if (reserve_check(r, 0))
		log_warn("%s: the disk is full: %llu MB are left", dir, (unsigned long long)(r->room.free >> 20));
}
