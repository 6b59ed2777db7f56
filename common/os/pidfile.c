#include "os/pidfile.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "os/proc.h"

/*
 * The holder also takes a record lock on the first byte, because F_GETLK names its owner by the asker's pids, and needs
 * no /proc.  Earlier versions do not take it, and NFS refuses it beside a flock.  Then /proc must confirm the holder.
 */
static const struct flock first_byte = { .l_type = F_WRLCK, .l_whence = SEEK_SET, .l_len = 1 };

int pidfile_write(int fd)
{
	char text[32];
	int n = snprintf(text, sizeof text, "%d\n", (int)getpid());

	fcntl(fd, F_SETLK, &first_byte);
	return ftruncate(fd, 0) == 0 && pwrite(fd, text, (size_t)n, 0) == n ? 0 : -1;
}

/* 0: the file has none. */
static pid_t read_pid(int fd)
{
	char text[32] = "";
	long pid = pread(fd, text, sizeof text - 1, 0) > 0 ? strtol(text, NULL, 10) : 0;

	return pid > 0 && pid <= INT_MAX ? (pid_t)pid : 0;
}

static bool is_holder(int fd, pid_t pid)
{
	struct flock found = first_byte;

	if (fcntl(fd, F_GETLK, &found) == 0 && found.l_type == F_WRLCK && found.l_len == 1)
		return found.l_pid == pid;
	return proc_has_flock(pid, fd);
}

static enum pidfile_state examine(int fd, pid_t *pid)
{
	pid_t written;

	if (flock(fd, LOCK_SH | LOCK_NB) == 0)
		return PIDFILE_FREE;
	if (errno != EWOULDBLOCK)
		return PIDFILE_UNREADABLE;
	written = read_pid(fd);
	if (written == 0)
		return PIDFILE_EMPTY;
	if (!is_holder(fd, written))
		return PIDFILE_FOREIGN;
	*pid = written;
	return PIDFILE_HELD;
}

enum pidfile_state pidfile_read(const char *path, pid_t *pid)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC), error;
	enum pidfile_state state;

	*pid = 0;
	if (fd < 0)
		return errno == ENOENT || errno == ENOTDIR ? PIDFILE_FREE : PIDFILE_UNREADABLE;
	state = examine(fd, pid);
	error = errno;
	close(fd);
	errno = error;
	return state;
}
