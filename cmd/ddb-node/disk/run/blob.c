#include "disk/run/blob.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/fault.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/key.h"
#include "disk/reserve.h"
#include "disk/run/crc.h"
#include "disk/run/run.h"
#include "disk/run/run_sums.h"

#define REF_MARK 0xff /* a row begins with the version of its header instead */
#define NUMBER_CHARS 16
/* Unsynced bytes, at most; sql_vfs.h says why.  Beside large rows the WAL itself syncs about as much at a time. */
#define PART_BYTES (1u << 20)

/* --- references --------------------------------------------------------------------------------------------------- */

void blob_ref_put(struct buf *out, const struct blob_ref *ref)
{
	buf_u8(out, REF_MARK);
	buf_u64(out, ref->file);
	buf_u64(out, ref->at);
	buf_u32(out, ref->n);
	buf_u32(out, ref->sum);
	buf_u32(out, ref->size);
}

bool blob_ref_get(struct bytes row, struct blob_ref *out)
{
	if (row.n != BLOB_REF_BYTES || row.p[0] != REF_MARK)
		return false;
	*out = (struct blob_ref){
		.file = load_u64(row.p + 1),
		.at = load_u64(row.p + 9),
		.n = load_u32(row.p + 17),
		.sum = load_u32(row.p + 21),
		.size = load_u32(row.p + 25),
	};
	return true;
}

bool blob_may_hold(struct bytes key, struct bytes row)
{
	struct store_worth worth = store_row_worth(key, row);

	return worth.rows > 0 && !worth.locked;
}

struct store_worth blob_row_worth(struct bytes key, struct bytes row)
{
	struct blob_ref ref;

	if (!blob_ref_get(row, &ref))
		return store_row_worth(key, row);
	return (struct store_worth){ .rows = 1, .bytes = ref.size, .local = key_local(key) };
}

size_t blob_row_bytes(struct bytes row)
{
	struct blob_ref ref;

	return blob_ref_get(row, &ref) ? ref.n : row.n;
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

char *blob_name(uint64_t file)
{
	return mem_fmt("%016" PRIx64 BLOB_SUFFIX, file);
}

char *blob_path(const char *dir, uint64_t file)
{
	return mem_fmt("%s/%016" PRIx64 BLOB_SUFFIX, dir, file);
}

uint64_t blob_number(const char *name)
{
	return strspn(name, "0123456789abcdef") == NUMBER_CHARS && strcmp(name + NUMBER_CHARS, BLOB_SUFFIX) == 0
	               ? strtoull(name, NULL, 16)
	               : 0;
}

uint64_t blob_bytes(const char *dir, uint64_t file)
{
	char *path = blob_path(dir, file);
	struct stat st;
	uint64_t n = stat(path, &st) == 0 ? run_sums_covered((uint64_t)st.st_size) : 0;

	free(path);
	return n;
}

/* Returns fewer than n bytes only at the end of the file. */
static ssize_t read_at(const char *path, uint8_t *to, size_t n, uint64_t at)
{
	int fd = (errno = fault_hit("store.read")) == 0 ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	ssize_t got = fd >= 0 ? 1 : -1;
	size_t done = 0;

	while (fd >= 0 && done < n && (got > 0 || (got < 0 && errno == EINTR))) {
		got = pread(fd, to + done, n - done, (off_t)(at + done));
		done += got > 0 ? (size_t)got : 0;
	}
	if (got < 0)
		log_err("%s: read: %m", path);
	if (fd >= 0)
		close(fd);
	return got < 0 ? -1 : (ssize_t)done;
}

int blob_read(const char *dir, const struct blob_ref *ref, bool read_only, struct buf *out)
{
	uint8_t *to = buf_room(out, ref->n);
	char *path;
	ssize_t got;
	int r = 0;

	if (to == NULL)
		return 0; /* out->over tells the caller, as after buf_put */
	path = blob_path(dir, ref->file);
	got = read_at(path, to, ref->n, ref->at);
	if (got < 0)
		r = -1;
	else if ((size_t)got < ref->n || crc_add(0, (struct bytes){ to, ref->n }) != ref->sum)
		r = run_damaged(path, "a row", read_only);
	else
		out->n += ref->n;
	free(path);
	return r;
}

int blob_resolve(const char *dir, struct bytes *row, bool read_only, struct buf *scratch)
{
	struct blob_ref ref;

	if (!blob_ref_get(*row, &ref))
		return 0;
	buf_clear(scratch);
	if (blob_read(dir, &ref, read_only, scratch) != 0)
		return -1;
	*row = buf_view(scratch);
	return 0;
}

/* --- writing ------------------------------------------------------------------------------------------------------ */

struct blob_writer {
	char *path;
	int fd;
	uint64_t file;
	uint64_t written, synced;
	struct run_sums_writer sums;
};

static int fail(const struct blob_writer *w, const char *what)
{
	log_err("%s: %s: %m", w->path, what);
	return -1;
}

struct blob_writer *blob_create(const char *dir, int dir_fd, const char *name, uint64_t file)
{
	struct blob_writer *w = mem_new(sizeof *w);

	w->path = mem_fmt("%s/%s", dir, name);
	w->file = file;
	do
		w->fd = openat(dir_fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	while (w->fd < 0 && errno == ENOSPC && reserve_spend());
	if (w->fd >= 0)
		return w;
	fail(w, "create");
	blob_abort(w);
	return NULL;
}

static int append(struct blob_writer *w, struct bytes v)
{
	while (v.n > 0) {
		ssize_t n = pwrite(w->fd, v.p, v.n, (off_t)w->written);

		if (n < 0 && (errno == EINTR || (errno == ENOSPC && reserve_spend())))
			continue;
		if (n <= 0)
			return fail(w, "write");
		v = (struct bytes){ v.p + n, v.n - (size_t)n };
		w->written += (uint64_t)n;
	}
	return 0;
}

int blob_add(struct blob_writer *w, struct bytes key, struct bytes row, struct blob_ref *out)
{
	*out = (struct blob_ref){
		.file = w->file,
		.at = w->written,
		.n = (uint32_t)row.n,
		.sum = crc_add(0, row),
		.size = (uint32_t)store_row_worth(key, row).bytes,
	};
	run_sums_add(&w->sums, row);
	if (append(w, row) != 0)
		return -1;
	if (w->written - w->synced < PART_BYTES)
		return 0;
	w->synced = w->written;
	return file_sync_fd(w->fd) == 0 ? 0 : fail(w, "fsync");
}

uint64_t blob_written(const struct blob_writer *w)
{
	return w->written;
}

int blob_finish(struct blob_writer *w)
{
	int r = append(w, run_sums_end(&w->sums, w->file));

	blob_abort(w);
	return r;
}

void blob_abort(struct blob_writer *w)
{
	if (w == NULL)
		return;
	if (w->fd >= 0)
		close(w->fd);
	buf_fini(&w->sums.out);
	free(w->path);
	free(w);
}
