#include "base/log_file.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static bool is_stderr(const struct stat *file)
{
	struct stat ours;

	return fstat(STDERR_FILENO, &ours) == 0 && ours.st_dev == file->st_dev && ours.st_ino == file->st_ino;
}

bool log_file_is_stderr(int fd)
{
	struct stat file;

	return fstat(fd, &file) == 0 && is_stderr(&file);
}

static bool reopen(const char *path, bool with_stdout)
{
	char old[PATH_MAX], dir[PATH_MAX], *slash;
	struct stat named;
	int fd;

	if (stat(path, &named) == 0 && named.st_size > LOG_FILE_BYTES_MAX &&
	    snprintf(old, sizeof old, "%s.1", path) < (int)sizeof old)
		rename(path, old);
	/* file_dir_of would allocate, and the line that is due may say that memory has run out. */
	if (snprintf(dir, sizeof dir, "%s", path) < (int)sizeof dir && (slash = strrchr(dir, '/')) != NULL) {
		*slash = '\0';
		mkdir(dir, 0700);
	}
	fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
	if (fd < 0)
		return false;
	if (with_stdout)
		dup2(fd, STDOUT_FILENO);
	dup2(fd, STDERR_FILENO);
	close(fd);
	return true;
}

bool log_file_open(const char *path)
{
	return reopen(path, true) && setenv(LOG_FILE_ENV, path, 1) == 0;
}

const char *log_file_path(void)
{
	const char *path = getenv(LOG_FILE_ENV);
	struct stat named;

	return path != NULL && stat(path, &named) == 0 && S_ISREG(named.st_mode) && is_stderr(&named) ? path : NULL;
}

void log_file_follow(const char *path)
{
	struct stat named;

	if (stat(path, &named) != 0 || !is_stderr(&named) || named.st_size > LOG_FILE_BYTES_MAX)
		reopen(path, log_file_is_stderr(STDOUT_FILENO));
}
