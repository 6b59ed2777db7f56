#include "home/supervisor.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"
#include "home/home.h"

#define LEVEL_FILE "run/supervisor.level"
#define LEVEL_DIGITS 4 /* always, so that one write replaces the line */

int supervisor_tell_level(const char *home, int fd)
{
	char *path = mem_fmt("%s/" LEVEL_FILE, home), line[LEVEL_DIGITS + 2];
	int n = snprintf(line, sizeof line, "%0*u\n", LEVEL_DIGITS, FORMAT_LEVEL_LAST);

	if (fd < 0) {
		unlink(path); /* a process of the last run may still have its lock */
		fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	}
	if (fd >= 0 && pwrite(fd, line, (size_t)n, 0) != n)
		log_warn("%s: %m", path);
	if (fd < 0 || flock(fd, LOCK_EX) != 0)
		log_warn("%s: %m", path);
	free(path);
	return fd;
}

static bool is_told(const char *home)
{
	char *path = mem_fmt("%s/" LEVEL_FILE, home);
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	bool locked = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;

	if (fd >= 0)
		close(fd);
	free(path);
	return locked;
}

unsigned supervisor_level(const char *home)
{
	char line[LEVEL_DIGITS + 2];
	uint64_t level;
	pid_t pid;

	if (!is_told(home))
		return home_supervisor(home, false, &pid) == PIDFILE_FREE ? 0 : SUPERVISOR_LEVEL_UNTOLD;
	/* A full disk may have left the file empty. */
	if (!home_read_line(home, LEVEL_FILE, line, sizeof line) || !opt_u64(line, &level))
		return SUPERVISOR_LEVEL_UNTOLD + 1;
	return (unsigned)level;
}
