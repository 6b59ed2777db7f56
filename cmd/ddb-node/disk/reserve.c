#include "disk/reserve.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"

static char path[PATH_MAX]; /* "": none was opened; static, because a signal handler may spend it */
static bool wanted;         /* the node syncs, and the file system has fallocate */

void reserve_open(const char *dir)
{
	if ((size_t)snprintf(path, sizeof path, "%s/reserve", dir) >= sizeof path)
		path[0] = '\0';
	wanted = path[0] != '\0' && file_is_syncing();
}

/* It grows with the headroom, so that one reserve is enough for deletes. */
uint64_t reserve_size(const struct diskfree *room)
{
	uint64_t size = diskfree_share(room, room->floor) / 4;

	return size + MIN(diskfree_headroom(room) - DISKFREE_HEADROOM_BYTES, size / 2);
}

void reserve_renew(const struct diskfree *room)
{
	uint64_t size = reserve_size(room);
	bool there;
	int fd;

	if (!wanted || room->free <= room->floor + 2 * size || access(path, F_OK) == 0)
		return;
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	there = fd >= 0 && fallocate(fd, 0, 0, (off_t)size) == 0;
	wanted = there || errno != EOPNOTSUPP;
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
