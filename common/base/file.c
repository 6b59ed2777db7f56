#include "base/file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"

#define PIECE_BYTES 4096
#define TEMP_NAME "%s" FILE_TEMPORARY

static bool syncing = true; /* written by file_stop_syncing alone */

static void close_keeping_errno(int fd)
{
	int error = errno;

	close(fd);
	errno = error;
}

int file_read_fd(int fd, struct buf *out)
{
	ssize_t n;

	do {
		uint8_t *room = buf_room(out, PIECE_BYTES);

		if (room == NULL) {
			errno = EFBIG;
			return -1;
		}
		n = read(fd, room, PIECE_BYTES);
		if (n > 0)
			out->n += (size_t)n;
	} while (n > 0 || (n < 0 && errno == EINTR));
	return n == 0 ? 0 : -1;
}

int file_read(const char *path, struct buf *out)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC), rc;

	if (fd < 0)
		return -1;
	rc = file_read_fd(fd, out);
	close_keeping_errno(fd);
	return rc;
}

int file_read_text(const char *path, struct buf *out)
{
	if (file_read(path, out) != 0)
		return -1;
	text_decode(out);
	return 0;
}

int file_write_all(int fd, struct bytes data)
{
	for (size_t at = 0; at < data.n;) {
		ssize_t n = write(fd, data.p + at, data.n - at);

		if (n < 0 && errno != EINTR)
			return -1;
		at += n > 0 ? (size_t)n : 0;
	}
	return 0;
}

/* --- syncing */

void file_stop_syncing(void)
{
	syncing = false;
}

bool file_is_syncing(void)
{
	return syncing;
}

int file_sync_fd(int fd)
{
	return syncing ? fsync(fd) : 0;
}

int file_sync(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC), rc;

	if (fd < 0)
		return -1;
	rc = file_sync_fd(fd);
	close_keeping_errno(fd);
	return rc;
}

int file_sync_parent(const char *path)
{
	char *dir = file_dir_of(path);
	int rc = file_sync(dir);

	free(dir);
	return rc;
}

/* --- replacing */

/* Does path still name the file that fd has open? */
static bool is_named(int fd, const char *path)
{
	struct stat a, b;

	return fstat(fd, &a) == 0 && stat(path, &b) == 0 && a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

/* Returns a descriptor that holds the file's lock, or -1. */
static int open_locked(const char *path, int flags, mode_t mode, bool wait)
{
	for (;;) {
		int fd = open(path, O_WRONLY | O_CLOEXEC | flags, mode), rc;

		if (fd < 0)
			return -1;
		do
			rc = flock(fd, wait ? LOCK_EX : LOCK_EX | LOCK_NB);
		while (rc != 0 && errno == EINTR);
		if (rc != 0) {
			close_keeping_errno(fd);
			return -1;
		}
		if (is_named(fd, path))
			return fd;
		close(fd); /* another writer renamed the file before we got the lock */
	}
}

static int open_temp(struct file_writer *w)
{
	bool secret = (w->flags & FILE_SECRET) != 0;
	mode_t mode = secret ? 0600 : 0644;
	struct stat old;

	if ((w->flags & FILE_TURNS) != 0) {
		w->fd = open_locked(w->temp, O_CREAT | O_NOFOLLOW, mode, true);
		if (w->fd < 0 && errno == ELOOP && unlink(w->temp) == 0) /* a link that a crash has left */
			w->fd = open_locked(w->temp, O_CREAT | O_NOFOLLOW, mode, true);
		if (w->fd >= 0 && ftruncate(w->fd, 0) != 0)
			return -1;
	} else if ((w->flags & FILE_OUTPUT) == 0) {
		w->fd = open(w->temp, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode);
	} else {
		w->fd = open_locked(w->temp, O_CREAT | O_NOFOLLOW, 0666, false);
		if (w->fd >= 0 &&
		    (ftruncate(w->fd, 0) != 0 || (stat(w->path, &old) == 0 && fchmod(w->fd, old.st_mode & 0777) != 0)))
			return -1;
	}
	if (w->fd < 0)
		return -1;
	return secret ? fchmod(w->fd, 0600) : 0; /* a file left by a crash may have another mode */
}

static void release(struct file_writer *w)
{
	free(w->path);
	free(w->temp);
	*w = (struct file_writer){ .fd = -1 };
}

int file_begin(struct file_writer *w, const char *path, unsigned flags)
{
	*w = (struct file_writer){ .fd = -1, .flags = flags, .path = mem_str(path), .temp = mem_fmt(TEMP_NAME, path) };
	if (open_temp(w) == 0)
		return 0;
	file_abort(w);
	return -1;
}

static int sync_name(const struct file_writer *w)
{
	if (file_sync_parent(w->path) == 0)
		return 0;
	return (w->flags & FILE_OUTPUT) != 0 && (errno == EACCES || errno == EINVAL) ? 0 : -1;
}

int file_commit(struct file_writer *w)
{
	bool durable = (w->flags & FILE_DURABLE) != 0;
	int rc;

	/* Rename before close, because the descriptor holds the lock. */
	if ((durable && file_sync_fd(w->fd) != 0) || rename(w->temp, w->path) != 0) {
		file_abort(w);
		return -1;
	}
	rc = close(w->fd);
	if (rc == 0 && durable)
		rc = sync_name(w);
	release(w);
	return rc;
}

void file_abort(struct file_writer *w)
{
	int error = errno;

	if (w->fd >= 0) {
		unlink(w->temp);
		close(w->fd);
	}
	release(w);
	errno = error;
}

void file_remove_stale(const char *path)
{
	char *temp = mem_fmt(TEMP_NAME, path);
	int fd = open_locked(temp, 0, 0, false);

	if (fd >= 0) {
		unlink(temp);
		close(fd);
	}
	free(temp);
}

int file_replace(const char *path, struct bytes text, unsigned flags)
{
	struct file_writer w;

	if (file_begin(&w, path, flags) != 0 || file_write_all(w.fd, text) != 0) {
		log_err(TEMP_NAME ": %m", path);
		file_abort(&w);
		return -1;
	}
	if (file_commit(&w) != 0) {
		log_err("%s: %m", path);
		return -1;
	}
	return 0;
}

char *file_dir_of(const char *path)
{
	size_t n = strlen(path);

	while (n > 1 && path[n - 1] == '/')
		n--;
	while (n > 0 && path[n - 1] != '/')
		n--;
	while (n > 1 && path[n - 1] == '/')
		n--;
	return n > 0 ? mem_fmt("%.*s", (int)n, path) : mem_str(".");
}

const char *file_name_of(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash != NULL ? slash + 1 : path;
}

bool file_exists(const char *dir, const char *name)
{
	char *path = mem_fmt("%s/%s", dir, name);
	bool exists = access(path, F_OK) == 0;

	free(path);
	return exists;
}

bool file_is_same(const char *a, const char *b)
{
	struct stat x, y;

	return stat(a, &x) == 0 && stat(b, &y) == 0 && x.st_dev == y.st_dev && x.st_ino == y.st_ino;
}

bool file_has_ending(const char *name, const char *ending)
{
	return strlen(name) > strlen(ending) && bytes_ends(bytes_str(name), bytes_str(ending));
}

bool file_make_dir(const char *parent, const char *name)
{
	char *path = mem_fmt("%s/%s", parent, name);
	bool ok = (mkdir(path, 0700) == 0 || errno == EEXIST) && file_sync_parent(path) == 0;

	if (!ok)
		file_failed(path);
	free(path);
	return ok;
}

int file_failed(const char *path)
{
	log_err("%s: %m", path);
	return DDB_EXIT_IO;
}
