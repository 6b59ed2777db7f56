#include "audit/audit_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/file.h"
#include "base/mem.h"

static void close_quietly(int fd)
{
	int saved = errno;

	if (fd >= 0)
		close(fd);
	errno = saved;
}

static int open_file(int dir, const char *name, struct stat *st)
{
	int fd = openat(dir, name, O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);

	if (fd >= 0 && fstat(fd, st) == 0)
		return fd;
	close_quietly(fd);
	return -1;
}

/* Whoever gets the lock alone, and finds the file still under its name, rotates it.  The others append to it. */
static void rotate(int dir, const char *name, int fd, const struct stat *st)
{
	char older[NAME_MAX + 1], newer[NAME_MAX + 1];
	struct stat named;

	if (flock(fd, LOCK_EX | LOCK_NB) != 0 || fstatat(dir, name, &named, 0) != 0 || named.st_ino != st->st_ino)
		return;
	for (int i = AUDIT_FILE_KEPT; i > 0; i--) {
		snprintf(older, sizeof older, "%s.%d", name, i);
		snprintf(newer, sizeof newer, "%s.%d", name, i - 1);
		renameat(dir, i > 1 ? newer : name, dir, older);
	}
}

static bool ends_mid_line(int fd)
{
	struct stat st;
	char last;

	return fstat(fd, &st) == 0 && st.st_size > 0 && pread(fd, &last, 1, st.st_size - 1) == 1 && last != '\n';
}

/*
 * A crash may have torn the last line.  The file looks the same in the middle of another process's write, so writers
 * share a lock, and only one who gets it alone believes what it sees.  The lock lasts until the file is closed.
 */
static bool lock_and_find_torn(int fd)
{
	if (ends_mid_line(fd) && flock(fd, LOCK_EX | LOCK_NB) == 0)
		return ends_mid_line(fd);
	flock(fd, LOCK_SH);
	return false;
}

/* One system call, so that the lines of two processes never mix.  On a full disk a part is taken back. */
static int append(int fd, struct bytes lines)
{
	char newline = '\n';
	struct iovec parts[] = { { &newline, lock_and_find_torn(fd) }, { (void *)lines.p, lines.n } };
	ssize_t n = writev(fd, parts, ARRAY_LEN(parts));
	struct stat st;

	if (n < 0)
		return -1;
	if ((size_t)n == parts[0].iov_len + lines.n)
		return 0;
	if (fstat(fd, &st) == 0 && st.st_size == lseek(fd, 0, SEEK_CUR) && ftruncate(fd, st.st_size - n) != 0)
		return -1;
	errno = ENOSPC;
	return -1;
}

int audit_file_append(const char *home, const char *name, struct bytes lines)
{
	char *path = mem_fmt("%s/log", home);
	bool synced = strcmp(name, AUDIT_FILE_CHANGES) == 0;
	int flags = (synced ? O_RDONLY : O_PATH) | O_DIRECTORY | O_CLOEXEC, dir = open(path, flags), fd, rc = -1;
	struct stat st;

	if (dir < 0 && errno == ENOENT && (mkdir(path, 0700) == 0 || errno == EEXIST))
		dir = open(path, flags);
	fd = dir >= 0 ? open_file(dir, name, &st) : -1;
	if (fd >= 0 && st.st_size >= AUDIT_FILE_BYTES_MAX) {
		rotate(dir, name, fd, &st);
		close(fd);
		fd = open_file(dir, name, &st);
	}
	if (fd >= 0)
		rc = append(fd, lines);
	if (rc == 0 && synced)
		rc = file_sync_fd(fd) == 0 && (st.st_size > 0 || file_sync_fd(dir) == 0) ? 0 : -1;
	close_quietly(fd);
	close_quietly(dir);
	free(path);
	return rc;
}
