#include "export/export_file.h"

#include <assert.h>
#include <inttypes.h>
#include <libdeflate.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

#define LEVEL 6

void export_file_md5(struct bytes data, uint8_t out[EXPORT_FILE_MD5_BYTES])
{
	int ok = EVP_Digest(data.p, data.n, out, NULL, EVP_md5(), NULL);

	assert(ok == 1);
}

char *export_file_name(const struct export_file *f, uint64_t number)
{
	return mem_fmt("%s%0*" PRIu64 ".%s", f->stem, f->digits, number, f->suffix);
}

struct cleaning {
	const struct export_file *f;
	enum repo_result result;
};

static bool delete_leftover(void *arg, const char *name, uint64_t bytes)
{
	struct cleaning *c = arg;

	(void)bytes;
	if (strtoull(name + strlen(c->f->stem), NULL, 10) >= c->f->files)
		c->result = repo_delete(c->f->bucket, name);
	return c->result == REPO_OK;
}

enum repo_result export_file_clean(const struct export_file *f)
{
	struct cleaning c = { f, REPO_OK };
	enum repo_result listed = repo_list(f->bucket, f->stem, NULL, delete_leftover, &c);

	return listed != REPO_OK ? listed : c.result;
}

enum repo_result export_file_write(struct export_file *f)
{
	struct libdeflate_compressor *c = libdeflate_alloc_compressor(LEVEL);
	size_t max = libdeflate_gzip_compress_bound(c, f->text.n);
	char *name = export_file_name(f, f->files);
	uint8_t *room = mem_resize(NULL, max);
	struct bytes zipped = { room, 0 };
	enum repo_result r;

	assert(c != NULL && !f->text.over);
	zipped.n = libdeflate_gzip_compress(c, f->text.p, f->text.n, room, max);
	assert(zipped.n > 0);
	export_file_md5(zipped, f->md5);
	r = repo_put(f->bucket, name, zipped);
	if (r == REPO_OK) {
		f->files++;
		buf_clear(&f->text);
	}
	libdeflate_free_compressor(c);
	free(room);
	free(name);
	return r;
}

void export_file_fini(struct export_file *f)
{
	buf_fini(&f->text);
	free(f->stem);
}
