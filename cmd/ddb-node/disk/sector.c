#include "disk/sector.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/mem.h"
#include "home/files/home_store.h"

#define TRIES 2
#define WITNESSES_MAX 8 /* other files that are tried */

bool sector_is_media_error(int error)
{
	return error == EIO || error == EBADMSG || error == EUCLEAN || error == ENODATA || error == EILSEQ;
}

/* Returns 0, or errno. */
static int read_range(const char *file, uint64_t at, uint64_t n)
{
	uint8_t piece[4 * SECTOR_BYTES];
	int fd = open(file, O_RDONLY | O_CLOEXEC), error;
	ssize_t got = 0;

	if (fd < 0)
		return errno;
	while (n > 0 && (got = pread(fd, piece, MIN(n, sizeof piece), (off_t)at)) > 0) {
		at += (uint64_t)got;
		n -= (uint64_t)got;
	}
	error = got < 0 ? errno : 0;
	close(fd);
	return error;
}

/*
 * Reads a sector from the disk itself: the page cache and a hole would answer for a dead disk, too.  Returns as pread;
 * 0 if the file has no data.
 */
static ssize_t read_witness(int dir, const char *name)
{
	alignas(SECTOR_BYTES) uint8_t sector[SECTOR_BYTES];
	int fd = openat(dir, name, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	struct stat st;
	ssize_t got = 0;
	off_t at;

	if (fd < 0)
		return errno == ENOENT ? 0 : -1;
	if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && (at = lseek(fd, 0, SEEK_DATA)) >= 0) {
		if (fcntl(fd, F_SETFL, O_DIRECT) != 0)
			posix_fadvise(fd, at, sizeof sector, POSIX_FADV_DONTNEED);
		got = pread(fd, sector, sizeof sector, at - at % SECTOR_BYTES);
	}
	close(fd);
	return got;
}

/* If the directory has no other file with data, it must do as the witness itself. */
static bool others_are_readable(const char *file)
{
	const char *name = file_name_of(file);
	char *parent = file_dir_of(file);
	DIR *dir = opendir(parent);
	const struct dirent *e;
	unsigned failures = 0;
	ssize_t got = 0;
	bool readable;

	free(parent);
	if (dir == NULL)
		return false;
	/* To close a descriptor of the manifest would release SQLite's lock. */
	while (got <= 0 && failures < WITNESSES_MAX && (e = readdir(dir)) != NULL)
		if (strcmp(e->d_name, name) != 0 && strstr(e->d_name, MANIFEST_FILE) == NULL &&
		    (got = read_witness(dirfd(dir), e->d_name)) < 0)
			failures++;
	readable = got > 0 || (failures == 0 && fsync(dirfd(dir)) == 0);
	closedir(dir);
	return readable;
}

static enum sector_verdict judge(const char *file, uint64_t at, uint64_t n)
{
	/* The last try follows the witness, so that a disk that has just come back is not blamed. */
	for (int i = 1;; i++) {
		int error = read_range(file, at, n);

		if (error == 0)
			return SECTOR_READABLE;
		if (!sector_is_media_error(error))
			return SECTOR_UNKNOWN;
		if (i == TRIES)
			return SECTOR_BAD;
		if (!others_are_readable(file))
			return SECTOR_UNKNOWN;
	}
}

enum sector_verdict sector_judge(const char *file, uint64_t at, uint64_t n)
{
	int error = errno;
	enum sector_verdict verdict = judge(file, at, n);

	errno = error;
	return verdict;
}
