#include "export/export_file.h"

#include <assert.h>
#include <inttypes.h>
#include <libdeflate.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/mem.h"
#include "data/attr.h"
#include "format/object.h"

#define TEXT_BYTES (24u << 20) /* start a new file at this size; one more line adds at most 3 MB */
#define LEVEL 6

void export_file_md5(struct bytes data, uint8_t out[16])
{
	uint8_t sum[EVP_MAX_MD_SIZE];
	unsigned n = 0;
	int ok = EVP_Digest(data.p, data.n, sum, &n, EVP_md5(), NULL);

	assert(ok == 1 && n == 16);
	memcpy(out, sum, 16);
}

int export_file_put(struct job_state *r, struct repo *bucket, const char *name, struct bytes data)
{
	enum repo_result result = repo_put(bucket, name, data);

	return result == REPO_OK ? 0 : export_target_failed(r, bucket, result);
}

void export_file_init(struct export_file *f, const struct repo *bucket, const char *stem, bool ion,
                      struct item_build *list)
{
	*f = (struct export_file){ .bucket = repo_borrow(bucket),
		                   .list = list,
		                   .stem = mem_fmt("%s-", stem),
		                   .suffix = ion ? "ion.gz" : "json.gz" };
}

static bool delete_leftover(void *arg, const char *name, uint64_t bytes)
{
	struct export_file *f = arg;

	(void)bytes;
	f->result = repo_delete(f->bucket, name);
	return f->result == REPO_OK;
}

int export_file_begin(struct export_file *f)
{
	enum repo_result listed = repo_list(f->bucket, f->stem, NULL, delete_leftover, f);

	if (listed != REPO_OK)
		f->result = listed;
	return f->result == REPO_OK ? 0 : DDB_EXIT_IO;
}

void export_file_gzip(struct bytes text, struct buf *out)
{
	struct libdeflate_compressor *c = libdeflate_alloc_compressor(LEVEL);
	size_t max = libdeflate_gzip_compress_bound(c, text.n);
	uint8_t *room = buf_room(out, max);

	assert(c != NULL && room != NULL);
	out->n = libdeflate_gzip_compress(c, text.p, text.n, room, max);
	assert(out->n > 0);
	libdeflate_free_compressor(c);
}

static int write_file(struct export_file *f)
{
	char *name = mem_fmt("%s%" PRIu64 ".%s", f->stem, f->files, f->suffix);
	struct item_build *b = f->list;
	struct buf zipped = { 0 };
	uint8_t md5[16];

	export_file_gzip(buf_view(&f->text), &zipped);
	export_file_md5(buf_view(&zipped), md5);
	f->result = repo_put(f->bucket, name, buf_view(&zipped));
	item_build_open(b, ITEM_M);
	attr_put_str(b, "Key", name);
	attr_put_u64(b, "Items", f->items);
	item_build_name(b, BYTES_LIT("Md5")), item_build_b(b, (struct bytes){ md5, sizeof md5 });
	item_build_close(b);
	f->files++;
	f->items = 0;
	buf_clear(&f->text);
	buf_fini(&zipped);
	free(name);
	return f->result == REPO_OK ? 0 : DDB_EXIT_IO;
}

int export_file_line(struct export_file *f)
{
	assert(!f->text.over);
	f->items++;
	return f->text.n >= TEXT_BYTES ? write_file(f) : 0;
}

int export_file_end(struct export_file *f)
{
	return f->items > 0 || f->files == 0 ? write_file(f) : 0;
}

void export_file_fini(struct export_file *f)
{
	buf_fini(&f->text);
	repo_give_back(f->bucket);
	free(f->stem);
}
