#include "disk/run/run_sums.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/wait.h"
#include "disk/run/crc.h"

/*
 * After the database: a CRC-32 of each part, 4 bytes, then the END: the length of the database, 8 bytes, a CRC-32 of
 * the number of the run (8 bytes), the checksums and the length, and MAGIC.
 */
#define END_BYTES 20u
#define MAGIC BYTES_LIT("ddbrsums")
#define WINDOW_BYTES (1u << 20) /* read at once */
#define ALIGN 4096u             /* for O_DIRECT */

static uint32_t sum_of_end(uint64_t run, struct bytes sums, uint64_t length)
{
	uint8_t head[8], tail[8];

	store_u64(head, run);
	store_u64(tail, length);
	return crc_add(crc_add(crc_add(0, (struct bytes){ head, sizeof head }), sums),
	               (struct bytes){ tail, sizeof tail });
}

/* --- writing ------------------------------------------------------------------------------------------------------ */

void run_sums_add(struct run_sums_writer *w, struct bytes v)
{
	while (v.n > 0) {
		size_t left = RUN_SUMS_PART_BYTES - w->length % RUN_SUMS_PART_BYTES, n = v.n < left ? v.n : left;

		w->sum = crc_add(w->sum, (struct bytes){ v.p, n });
		w->length += n;
		v = (struct bytes){ v.p + n, v.n - n };
		if (n == left) {
			buf_u32(&w->out, w->sum);
			w->sum = 0;
		}
	}
}

struct bytes run_sums_end(struct run_sums_writer *w, uint64_t run)
{
	uint32_t sum;

	if (w->length % RUN_SUMS_PART_BYTES > 0)
		buf_u32(&w->out, w->sum);
	sum = sum_of_end(run, buf_view(&w->out), w->length);
	buf_u64(&w->out, w->length);
	buf_u32(&w->out, sum);
	buf_bytes(&w->out, MAGIC);
	return buf_view(&w->out);
}

uint64_t run_sums_covered(uint64_t size)
{
	uint64_t n = size > END_BYTES ? size - END_BYTES : 0,
		 parts = (n + RUN_SUMS_PART_BYTES + 3) / (RUN_SUMS_PART_BYTES + 4);

	return n > parts * 4 ? n - parts * 4 : 0;
}

int run_sums_put(sqlite3 *db, uint64_t run)
{
	uint8_t *part = mem_new(RUN_SUMS_PART_BYTES);
	struct run_sums_writer w = { 0 };
	sqlite3_file *f = NULL;
	sqlite3_int64 length = 0;
	int rc = sqlite3_file_control(db, "main", SQLITE_FCNTL_FILE_POINTER, &f);

	if (rc == SQLITE_OK)
		rc = f->pMethods->xFileSize(f, &length);
	for (sqlite3_int64 at = 0; at < length && rc == SQLITE_OK; at += RUN_SUMS_PART_BYTES) {
		size_t n = length - at < RUN_SUMS_PART_BYTES ? (size_t)(length - at) : RUN_SUMS_PART_BYTES;

		rc = f->pMethods->xRead(f, part, (int)n, at);
		run_sums_add(&w, (struct bytes){ part, n });
	}
	if (rc == SQLITE_OK) {
		struct bytes end = run_sums_end(&w, run);

		rc = f->pMethods->xWrite(f, end.p, (int)end.n, length);
	}
	free(part);
	buf_fini(&w.out);
	return rc;
}

/* --- checking ----------------------------------------------------------------------------------------------------- */

struct reader {
	int fd;
	uint64_t size;
	uint8_t *window; /* WINDOW_BYTES and ALIGN, aligned */
	uint64_t bytes_per_s, began_us, read;
};

/*
 * Some file systems lack O_DIRECT.  There the file is dropped from the page cache first, except for pages that another
 * process has mapped.
 */
static bool open_reader(struct reader *r, const char *path)
{
	struct stat st;

	r->fd = open(path, O_RDONLY | O_CLOEXEC | O_DIRECT);
	if (r->fd < 0 && errno == EINVAL) {
		r->fd = open(path, O_RDONLY | O_CLOEXEC);
		if (r->fd >= 0)
			posix_fadvise(r->fd, 0, 0, POSIX_FADV_DONTNEED);
	}
	if (r->fd < 0 || fstat(r->fd, &st) != 0)
		return false;
	r->size = (uint64_t)st.st_size;
	r->began_us = clock_us();
	return true;
}

static void keep_pace(const struct reader *r)
{
	uint64_t due = r->bytes_per_s > 0 ? r->read * 1000000 / r->bytes_per_s : 0, took = clock_us() - r->began_us;

	if (due > took)
		wait_sleep_us(due - took);
}

/*
 * Up to WINDOW_BYTES from `at` on, valid until the next call; fewer only at the end of the file.  p = NULL: an error.
 */
static struct bytes read_at(struct reader *r, uint64_t at)
{
	uint64_t from = at / ALIGN * ALIGN;
	size_t skip = (size_t)(at - from), n = 0;

	while (n < WINDOW_BYTES + skip) {
		ssize_t got = pread(r->fd, r->window + n, WINDOW_BYTES + ALIGN - n, (off_t)(from + n));

		if (got < 0 && errno == EINTR)
			continue;
		if (got < 0)
			return BYTES_NONE;
		if (got == 0)
			break;
		n += (size_t)got;
		if (n % ALIGN != 0)
			break; /* the end of the file */
	}
	r->read += n;
	keep_pace(r);
	if (n < skip)
		n = skip;
	return (struct bytes){ r->window + skip, n - skip < WINDOW_BYTES ? n - skip : WINDOW_BYTES };
}

/* Append the checksums to sums.  *length: of the database. */
static enum run_sums read_sums(struct reader *r, uint64_t run, struct buf *sums, uint64_t *length)
{
	struct bytes b = r->size > END_BYTES ? read_at(r, r->size - END_BYTES) : BYTES_LIT("");
	uint64_t parts;
	uint32_t sum;

	if (b.p == NULL)
		return RUN_SUMS_ERROR;
	/* SQLite's pages are multiples of ALIGN. */
	if (b.n != END_BYTES || !bytes_eq((struct bytes){ b.p + 12, 8 }, MAGIC))
		return r->size % ALIGN == 0 ? RUN_SUMS_NONE : RUN_SUMS_DAMAGED;
	*length = load_u64(b.p);
	sum = load_u32(b.p + 8);
	parts = *length / RUN_SUMS_PART_BYTES + (*length % RUN_SUMS_PART_BYTES > 0);
	if (*length > r->size || r->size - *length != parts * 4 + END_BYTES)
		return RUN_SUMS_DAMAGED;
	while (sums->n < parts * 4) {
		b = read_at(r, *length + sums->n);
		if (b.n == 0)
			return RUN_SUMS_ERROR;
		b.n = b.n < parts * 4 - sums->n ? b.n : (size_t)(parts * 4 - sums->n);
		buf_bytes(sums, b);
	}
	return sum_of_end(run, buf_view(sums), *length) == sum ? RUN_SUMS_OK : RUN_SUMS_DAMAGED;
}

static enum run_sums check(struct reader *r, const struct buf *sums, uint64_t length,
                           void (*each)(void *arg, uint64_t from, uint64_t to), void *arg)
{
	enum run_sums result = RUN_SUMS_OK;

	for (uint64_t at = 0; at < length;) {
		struct bytes b = read_at(r, at);

		if (b.n == 0)
			return RUN_SUMS_ERROR;
		for (size_t i = 0; i < b.n && at < length; i += RUN_SUMS_PART_BYTES) {
			uint64_t n = length - at < RUN_SUMS_PART_BYTES ? length - at : RUN_SUMS_PART_BYTES;

			if (b.n - i < n)
				return RUN_SUMS_ERROR; /* the file has become shorter */
			if (crc_add(0, (struct bytes){ b.p + i, (size_t)n }) !=
			    load_u32(sums->p + at / RUN_SUMS_PART_BYTES * 4)) {
				each(arg, at, at + n);
				result = RUN_SUMS_DAMAGED;
			}
			at += n;
		}
	}
	return result;
}

enum run_sums run_sums_check(const char *path, uint64_t run, uint64_t bytes_per_s,
                             void (*each)(void *arg, uint64_t from, uint64_t to), void *arg, uint64_t *size)
{
	struct reader r = { .fd = -1, .bytes_per_s = bytes_per_s };
	enum run_sums result = RUN_SUMS_ERROR;
	struct buf sums = { 0 };
	uint64_t length = 0;

	*size = 0;
	if (posix_memalign((void **)&r.window, ALIGN, WINDOW_BYTES + ALIGN) != 0)
		abort();
	if (open_reader(&r, path)) {
		*size = r.size;
		result = read_sums(&r, run, &sums, &length);
		if (result == RUN_SUMS_DAMAGED)
			each(arg, length < r.size ? length : 0, r.size);
		else if (result == RUN_SUMS_OK)
			result = check(&r, &sums, length, each, arg);
	} else if (errno == ENOENT) {
		result = RUN_SUMS_GONE;
	}
	if (r.fd >= 0)
		close(r.fd);
	free(r.window);
	buf_fini(&sums);
	return result;
}
