#include "disk/run/append_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "disk/reserve.h"

static int fail(const struct append_file *f, const char *what)
{
	log_err("%s: %s: %m", f->path, what);
	return -1;
}

int append_file_open(struct append_file *f, const char *dir, int dir_fd, const char *name)
{
	*f = (struct append_file){ .path = mem_fmt("%s/%s", dir, name) };
	do
		f->fd = openat(dir_fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	while (f->fd < 0 && errno == ENOSPC && reserve_spend());
	return f->fd >= 0 ? 0 : fail(f, "create");
}

static int append(struct append_file *f, struct bytes v)
{
	while (v.n > 0) {
		ssize_t n = pwrite(f->fd, v.p, v.n, (off_t)f->written);

		if (n < 0 && (errno == EINTR || (errno == ENOSPC && reserve_spend())))
			continue;
		if (n <= 0)
			return fail(f, "write");
		v = (struct bytes){ v.p + n, v.n - (size_t)n };
		f->written += (uint64_t)n;
	}
	return 0;
}

int append_file_add(struct append_file *f, struct bytes v, size_t unsynced_max)
{
	run_sums_add(&f->sums, v);
	if (append(f, v) != 0)
		return -1;
	if (f->written - f->synced < unsynced_max)
		return 0;
	f->synced = f->written;
	return file_sync_fd(f->fd) == 0 ? 0 : fail(f, "fsync");
}

int append_file_end(struct append_file *f, uint64_t number)
{
	return append(f, run_sums_end(&f->sums, number));
}

void append_file_close(struct append_file *f)
{
	if (f->fd >= 0)
		close(f->fd);
	buf_fini(&f->sums.out);
	free(f->path);
}
