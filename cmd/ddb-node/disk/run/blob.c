#include "disk/run/blob.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/fault.h"
#include "base/log.h"
#include "base/mem.h"
#include "crypto/sealed_value.h"
#include "data/key.h"
#include "disk/run/append_file.h"
#include "disk/run/crc.h"
#include "disk/run/run.h"
#include "disk/run/run_sums.h"

#define REF_MARK 0xff /* a row begins with the version of its header instead */
#define REF_MARK_SEALED 0xfe
#define KEY_PURPOSE "blob"
#define NUMBER_CHARS 16
/* Unsynced bytes, at most; sql_vfs.h says why.  Beside large rows the WAL itself syncs about as much at a time. */
#define PART_BYTES (1u << 20)

/* --- references --------------------------------------------------------------------------------------------------- */

void blob_ref_put(struct buf *out, const struct blob_ref *ref)
{
	buf_u8(out, ref->sealed ? REF_MARK_SEALED : REF_MARK);
	buf_u64(out, ref->file);
	buf_u64(out, ref->at);
	buf_u32(out, ref->n);
	buf_u32(out, ref->sum);
	buf_u32(out, ref->size);
}

bool blob_ref_get(struct bytes row, struct blob_ref *out)
{
	if (row.n != BLOB_REF_BYTES || row.p[0] < REF_MARK_SEALED)
		return false;
	*out = (struct blob_ref){
		.file = load_u64(row.p + 1),
		.at = load_u64(row.p + 9),
		.n = load_u32(row.p + 17),
		.sum = load_u32(row.p + 21),
		.size = load_u32(row.p + 25),
		.sealed = row.p[0] == REF_MARK_SEALED,
	};
	return true;
}

static struct sealed_value_place place_of(const struct blob_ref *ref)
{
	return (struct sealed_value_place){ KEY_PURPOSE, ref->file << 32 ^ ref->at };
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

int blob_fetch(struct fetch_file *file, const struct blob_ref *ref, struct buf *out)
{
	struct fetch_range row = { ref->at, ref->n }, got;
	uint8_t *to = buf_room(out, ref->n);
	enum fetch_result r;

	if (to == NULL)
		return 0; /* out->over tells the caller, as after buf_put */
	r = (errno = fault_hit("store.read")) == 0 ? fetch_read(file, row, row, to, &got) : FETCH_FAILED;
	if (r == FETCH_MISSED)
		return RUN_MISSED;
	if (r == FETCH_FAILED) {
		log_err("%s: read: %m", fetch_path(file));
		return -1;
	}
	if (r == FETCH_SHORT || crc_add(0, (struct bytes){ to, ref->n }) != ref->sum)
		return run_say_damaged(fetch_path(file), "a row");
	if (ref->sealed && !sealed_value_open(fetch_path(file), place_of(ref), (struct bytes){ to, ref->n }, to))
		return -1;
	out->n += ref->n - (ref->sealed ? SEALED_VALUE_OVERHEAD : 0);
	return 0;
}

int blob_salvage(struct fetch_file *file, const struct blob_ref *ref, struct buf *out)
{
	uint8_t *to = buf_room(out, ref->n);
	enum fetch_result r = to != NULL ? fetch_salvage(file, (struct fetch_range){ ref->at, ref->n }, to)
	                                 : FETCH_SHORT;

	if (r == FETCH_SHORT || (r == FETCH_OK && crc_add(0, (struct bytes){ to, ref->n }) != ref->sum))
		return 0;
	return blob_fetch(file, ref, out) == 0 ? 1 : -1;
}

static int read_once(const char *dir, const struct blob_ref *ref, struct buf *out)
{
	char *path = blob_path(dir, ref->file);
	struct fetcher *f = fetch_new(1, NULL, NULL);
	struct fetch_file *file = fetch_open(f, path);
	int r = blob_fetch(file, ref, out);

	fetch_close(file);
	fetch_free(f);
	free(path);
	return r;
}

int blob_resolve(const char *dir, struct bytes *row, struct buf *scratch)
{
	struct blob_ref ref;

	if (!blob_ref_get(*row, &ref))
		return 0;
	buf_clear(scratch);
	if (read_once(dir, &ref, scratch) != 0)
		return -1;
	*row = buf_view(scratch);
	return 0;
}

/* --- writing ------------------------------------------------------------------------------------------------------ */

struct blob_writer {
	struct append_file out;
	uint64_t file, key;
	struct buf sealed; /* scratch */
};

struct blob_writer *blob_create(const char *dir, int dir_fd, const char *name, uint64_t file, uint64_t key)
{
	struct blob_writer *w = mem_new(sizeof *w);

	w->file = file;
	w->key = key;
	if (append_file_open(&w->out, dir, dir_fd, name) == 0)
		return w;
	blob_abort(w);
	return NULL;
}

int blob_add(struct blob_writer *w, struct bytes key, struct bytes row, struct blob_ref *out)
{
	*out = (struct blob_ref){
		.file = w->file,
		.at = w->out.written,
		.size = (uint32_t)store_row_worth(key, row).bytes,
		.sealed = w->key != KEYRING_NONE,
	};
	if (out->sealed) {
		buf_clear(&w->sealed);
		sealed_value_put(&w->sealed, w->key, place_of(out), row);
		row = buf_view(&w->sealed);
	}
	out->n = (uint32_t)row.n;
	out->sum = crc_add(0, row);
	return append_file_add(&w->out, row, PART_BYTES);
}

uint64_t blob_written(const struct blob_writer *w)
{
	return w->out.written;
}

int blob_finish(struct blob_writer *w)
{
	int r = append_file_end(&w->out, w->file);

	blob_abort(w);
	return r;
}

void blob_abort(struct blob_writer *w)
{
	if (w == NULL)
		return;
	append_file_close(&w->out);
	buf_fini(&w->sealed);
	free(w);
}
