/*
 * bad_sector.so: a library for LD_PRELOAD that makes reads of some bytes of a file fail with EIO.  Memory mappings are not affected.
 *
 * TEST_BAD_SECTORS names a directory.  A symbolic link there is named after a file's inode, and its target is "OFFSET BYTES".  The file
 * must have the sticky bit, too, because inode numbers are used again.  So the fault follows renames and hard links, may begin while a
 * process runs, and ends with the file.  Writes do not cure it.  As in Linux, a read that begins before the bad bytes is short.
 * With the target "open" or "fdatasync", that call fails instead.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#define HERE ((off_t)-1) /* the file's own offset */
#define FAULT_BYTES 48

static bool find_fault(int fd, struct stat *st, char fault[FAULT_BYTES])
{
	const char *dir = getenv("TEST_BAD_SECTORS");
	char link[PATH_MAX];

	if (fd < 0 || dir == NULL || fstat(fd, st) != 0 || !S_ISREG(st->st_mode) || (st->st_mode & S_ISVTX) == 0)
		return false;
	snprintf(link, sizeof link, "%s/%ju", dir, (uintmax_t)st->st_ino);
	memset(fault, 0, FAULT_BYTES);
	return readlink(link, fault, FAULT_BYTES - 1) > 0;
}

/* How many of n bytes at `at` precede the bad ones; -1 with EIO if the first is bad. */
static ssize_t sound_bytes(int fd, off_t at, size_t n)
{
	char range[FAULT_BYTES];
	long long from, bytes;
	struct stat st;

	if (!find_fault(fd, &st, range))
		return (ssize_t)n;
	if (at == HERE)
		at = lseek(fd, 0, SEEK_CUR);
	if (sscanf(range, "%lld %lld", &from, &bytes) != 2 || at >= st.st_size || at >= from + bytes || at + (off_t)n <= from)
		return (ssize_t)n;
	if (at < from)
		return (ssize_t)(from - at);
	errno = EIO;
	return -1;
}

/* common/os/compat.c calls preadv2 this way.  A bad sector is never in the page cache. */
__attribute__((no_sanitize_address)) long syscall(long number, ...)
{
	static long (*_Atomic next)(long, ...);
	va_list list;
	long a[6];

	va_start(list, number);
	for (int i = 0; i < 6; i++)
		a[i] = va_arg(list, long);
	va_end(list);
	if (number == SYS_preadv2) {
		size_t n = ((const struct iovec *)a[1])->iov_len;

		if (sound_bytes((int)a[0], a[3], n) != (ssize_t)n) {
			errno = EAGAIN;
			return -1;
		}
	}
	if (next == NULL)
		next = (long (*)(long, ...))dlsym(RTLD_NEXT, "syscall");
	return next(number, a[0], a[1], a[2], a[3], a[4], a[5]);
}

/* The headers may rename these functions, or define them inline. */
ssize_t bad_read(int fd, void *to, size_t n) __asm__("read");
ssize_t bad_pread(int fd, void *to, size_t n, off_t at) __asm__("pread");
ssize_t bad_pread64(int fd, void *to, size_t n, off_t at) __asm__("pread64");

ssize_t bad_read(int fd, void *to, size_t n)
{
	ssize_t sound = sound_bytes(fd, HERE, n);

	return sound < 0 ? -1 : readv(fd, &(struct iovec){ to, (size_t)sound }, 1);
}

ssize_t bad_pread(int fd, void *to, size_t n, off_t at)
{
	ssize_t sound = sound_bytes(fd, at, n);

	return sound < 0 ? -1 : preadv(fd, &(struct iovec){ to, (size_t)sound }, 1, at);
}

ssize_t bad_pread64(int fd, void *to, size_t n, off_t at)
{
	return bad_pread(fd, to, n, at);
}

#ifndef T_UNIT_BAD_SECTOR_H /* unit tests replace these by themselves */
int bad_fdatasync(int fd) __asm__("fdatasync");
int bad_openat(int dir, const char *path, int flags, mode_t mode) __asm__("openat");
int bad_open(const char *path, int flags, mode_t mode) __asm__("open");
int bad_openat64(int dir, const char *path, int flags, mode_t mode) __asm__("openat64") __attribute__((alias("openat")));
int bad_open64(const char *path, int flags, mode_t mode) __asm__("open64") __attribute__((alias("open")));

static bool call_fails(int fd, const char *call)
{
	char fault[FAULT_BYTES];
	struct stat st;

	if (!find_fault(fd, &st, fault) || strcmp(fault, call) != 0)
		return false;
	errno = EIO;
	return true;
}

int bad_fdatasync(int fd)
{
	return call_fails(fd, "fdatasync") ? -1 : (int)syscall(SYS_fdatasync, fd);
}

int bad_openat(int dir, const char *path, int flags, mode_t mode)
{
	int fd = (int)syscall(SYS_openat, dir, path, flags | O_LARGEFILE, mode);

	if (!call_fails(fd, "open"))
		return fd;
	close(fd);
	return -1;
}

int bad_open(const char *path, int flags, mode_t mode)
{
	return bad_openat(AT_FDCWD, path, flags, mode);
}
#endif
