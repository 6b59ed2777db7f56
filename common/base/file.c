#include "base/file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"

#define PIECE_BYTES 4096
#define PRIVATE 0600

int file_read(const char *path, struct buf *out)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t n = -1;
	int error;

	if (fd < 0)
		return -1;
	do {
		uint8_t *room = buf_room(out, PIECE_BYTES);

		if (room == NULL) {
			errno = EFBIG;
			n = -1;
			break;
		}
		n = read(fd, room, PIECE_BYTES);
		if (n > 0)
			out->n += (size_t)n;
	} while (n > 0 || (n < 0 && errno == EINTR));
	error = errno;
	close(fd);
	errno = error;
	return n == 0 ? 0 : -1;
}

int file_read_text(const char *path, struct buf *out)
{
	if (file_read(path, out) != 0)
		return -1;
	text_decode(out);
	return 0;
}

static int write_all(int fd, struct bytes v, bool durable)
{
	for (size_t at = 0; at < v.n;) {
		ssize_t n = write(fd, v.p + at, v.n - at);

		if (n < 0 && errno != EINTR)
			return -1;
		at += n > 0 ? (size_t)n : 0;
	}
	return durable ? fsync(fd) : 0;
}

/* The directory that path is in. */
static int sync_above(const char *path)
{
	const char *slash = strrchr(path, '/');
	char *dir = slash == NULL ? mem_str(".") : mem_copy(path, slash == path ? 1 : (size_t)(slash - path));
	int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC), rc = -1;

	if (fd >= 0) {
		rc = fsync(fd);
		close(fd);
	}
	free(dir);
	return rc;
}

static int replace(const char *path, struct bytes text, bool durable, mode_t mode)
{
	char *temp = mem_fmt("%s.new", path);
	const char *failed = temp;
	int fd = open(temp, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode), rc = -1;

	if (fd < 0 || (mode == PRIVATE && fchmod(fd, mode) != 0) || write_all(fd, text, durable) != 0)
		goto out;
	failed = path;
	if (rename(temp, path) != 0 || (durable && sync_above(path) != 0))
		goto out;
	rc = 0;
out:
	if (rc != 0)
		log_err("%s: %m", failed);
	if (fd >= 0)
		close(fd);
	free(temp);
	return rc;
}

int file_replace(const char *path, struct bytes text, bool durable)
{
	return replace(path, text, durable, 0644);
}

int file_replace_secret(const char *path, struct bytes text)
{
	return replace(path, text, true, PRIVATE);
}
