#include "data/core/outfile.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "os/privilege.h"

#define PACK_BYTES ((size_t)65536)
#define GZIP_WINDOW (15 + 16) /* the largest, with gzip's header: see deflateInit2 in zlib.h */
#define MEMORY_LEVEL 8        /* zlib's default */

/* --- names */

/* Refuse the suffixes of compression formats that ddb does not write. */
static int refuse_name(const char *path)
{
	static const char *const others[][2] = {
		{ ".zst", "zstd" },
		{ ".xz", "xz" },
		{ ".bz2", "bzip2" },
		{ ".lz4", "lz4" },
	};

	for (size_t i = 0; i < ARRAY_LEN(others); i++) {
		if (file_has_ending(path, others[i][0])) {
			log_err("%s: only .gz compression is supported; write to standard output and pipe that into %s",
			        path, others[i][1]);
			return DDB_EXIT_USAGE;
		}
	}
	return 0;
}

int outfile_name(struct outfile *f, const char *path, bool gzip)
{
	struct stat st;
	int code;

	*f = (struct outfile){ .name = "standard output", .fd = -1, .gzip = gzip };
	if (path == NULL || strcmp(path, "-") == 0) {
		if (!gzip || !isatty(STDOUT_FILENO))
			return 0;
		log_err("standard output is a terminal: redirect it, or leave out --gzip");
		return DDB_EXIT_USAGE;
	}
	code = refuse_name(path);
	if (code != 0)
		return code;
	f->name = path;
	f->gzip = gzip || file_has_ending(path, ".gz");
	f->path = realpath(path, NULL); /* follow symbolic links */
	if (f->path == NULL)
		f->path = mem_str(path);
	if (stat(path, &st) == 0 && S_ISDIR(st.st_mode)) {
		errno = EISDIR;
		return file_failed(path);
	}
	if (stat(path, &st) == 0 && !S_ISREG(st.st_mode))
		return 0;
	f->beside = mem_fmt("%s.new", f->path);
	return 0;
}

void outfile_fini(struct outfile *f)
{
	free(f->path);
	free(f->beside);
	buf_fini(&f->packed);
	*f = (struct outfile){ .fd = -1 };
}

/* --- NAME.new */

static int begin_temp(struct outfile *f)
{
	struct privilege turn = privilege_for_output(f->name);
	int rc = file_begin(&f->writer, f->path, FILE_OUTPUT | FILE_DURABLE);

	privilege_end(&turn);
	f->fd = f->writer.fd;
	if (rc == 0)
		return 0;
	if (errno != EWOULDBLOCK)
		return file_failed(f->beside);
	log_err("%s: another process is writing to it", f->beside);
	return DDB_EXIT_BUSY;
}

void outfile_clean(const struct outfile *f)
{
	if (f->beside != NULL)
		file_remove_stale(f->path);
}

/* --- writing */

int outfile_open(struct outfile *f)
{
	int code = 0;

	if (f->path == NULL) {
		f->fd = STDOUT_FILENO;
	} else if (f->beside != NULL) {
		code = begin_temp(f);
	} else {
		f->fd = open(f->path, O_WRONLY | O_CLOEXEC | O_NOCTTY);
		if (f->fd < 0)
			code = file_failed(f->name);
	}
	if (code == 0 && f->gzip) {
		if (deflateInit2(&f->z, Z_DEFAULT_COMPRESSION, Z_DEFLATED, GZIP_WINDOW, MEMORY_LEVEL,
		                 Z_DEFAULT_STRATEGY) != Z_OK)
			abort(); /* out of memory */
		f->packing = true;
	}
	return code;
}

static int write_compressed(struct outfile *f, struct bytes text, int flush)
{
	int code = 0;

	f->z.next_in = (uint8_t *)(uintptr_t)text.p;
	f->z.avail_in = (uInt)text.n;
	do {
		uint8_t *room;

		buf_clear(&f->packed);
		room = buf_room(&f->packed, PACK_BYTES);
		f->z.next_out = room;
		f->z.avail_out = PACK_BYTES;
		deflate(&f->z, flush);
		f->packed.n = PACK_BYTES - f->z.avail_out;
		code = out_to(f->fd, f->name, buf_view(&f->packed));
	} while (code == 0 && f->z.avail_out == 0);
	return code;
}

int outfile_write(struct outfile *f, struct buf *text)
{
	int code = f->packing ? write_compressed(f, buf_view(text), Z_NO_FLUSH)
	                      : out_to(f->fd, f->name, buf_view(text));

	buf_clear(text);
	return code;
}

int outfile_close(struct outfile *f, int code)
{
	if (f->packing) {
		if (code == 0)
			code = write_compressed(f, BYTES_NONE, Z_FINISH);
		deflateEnd(&f->z);
		f->packing = false;
	}
	if (f->path == NULL || f->fd < 0)
		return code;
	if (f->beside != NULL && code != 0)
		file_abort(&f->writer);
	else if ((f->beside != NULL ? file_commit(&f->writer) : close(f->fd)) != 0 && code == 0)
		code = file_failed(f->name);
	f->fd = -1;
	return code;
}
