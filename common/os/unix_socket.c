#include "os/unix_socket.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

/*
 * A path that does not fit sun_path is reached through a descriptor of its directory.  Returns that descriptor, to be
 * closed after the address was used; -1 if none was needed; or -2 with errno.
 */
static int unix_addr(const char *path, struct sockaddr_un *sun, socklen_t *n)
{
	const char *name = strrchr(path, '/');
	char dir[PATH_MAX];
	int fd = -1;

	*sun = (struct sockaddr_un){ .sun_family = AF_UNIX };
	*n = sizeof *sun;
	if (strlen(path) < sizeof sun->sun_path) {
		strcpy(sun->sun_path, path);
		return -1;
	}
	if (name == NULL || strlen(name) > UNIX_SOCKET_NAME_MAX || strlen(path) >= sizeof dir) {
		errno = ENAMETOOLONG;
		return -2;
	}
	snprintf(dir, sizeof dir, "%.*s", (int)(name - path), path);
	fd = open(dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return -2;
	snprintf(sun->sun_path, sizeof sun->sun_path, "/proc/self/fd/%d%.*s", fd, UNIX_SOCKET_NAME_MAX, name);
	return fd;
}

static int unix_do(const char *path, int fd, int (*what)(int, const struct sockaddr *, socklen_t))
{
	struct sockaddr_un sun;
	socklen_t n;
	int dir = unix_addr(path, &sun, &n), rc, error;

	if (dir == -2)
		return -1;
	rc = what(fd, (struct sockaddr *)&sun, n);
	error = errno;
	if (dir >= 0)
		close(dir);
	errno = error;
	return rc;
}

int unix_socket_connect(int fd, const char *path)
{
	return unix_do(path, fd, connect);
}

/* A listener of another type answers EPROTOTYPE, and a busy one EAGAIN. */
static bool is_stale(const char *path)
{
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	struct stat st;
	bool stale;

	if (fd < 0)
		return false;
	stale = lstat(path, &st) == 0 && S_ISSOCK(st.st_mode) && unix_socket_connect(fd, path) != 0 &&
	        errno == ECONNREFUSED;
	close(fd);
	errno = EADDRINUSE;
	return stale;
}

int unix_socket_bind(int fd, const char *path)
{
	/* Before bind, so that the file never has another mode. */
	if (fchmod(fd, 0600) != 0)
		return -1;
	if (unix_do(path, fd, bind) == 0)
		return 0;
	return errno == EADDRINUSE && is_stale(path) && unlink(path) == 0 ? unix_do(path, fd, bind) : -1;
}
