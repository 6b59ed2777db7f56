#include "format/index_file.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/mem.h"
#include "crypto/sealed_file.h"

#define MAGIC "ddb index 1\n"
#define DIRECTORY "archive-state"
#define SUM_BYTES 8
#define FILE_BYTES_MAX (BUF_BYTES_MAX - 4096) /* leaves room for encryption */

void index_file_put(struct buf *out, const struct index_file *f)
{
	buf_str(out, MAGIC);
	buf_u64(out, f->repo_hash);
	buf_lenbytes(out, bytes_str(f->folder));
	buf_u64(out, f->serial);
	for (size_t i = 0; i < f->records.n; i++) {
		const struct record *r = &f->records.v[i];

		buf_lenbytes(out, bytes_str(r->id));
		buf_lenbytes(out, bytes_str(r->folder));
		buf_u64(out, r->fingerprint);
		buf_u8(out, (uint8_t)r->code);
		buf_lenbytes(out, r->item);
	}
	buf_u64(out, bytes_fnv(BYTES_FNV, buf_view(out)));
}

/* out is zeroed. */
static void get_text(struct cur *c, char *out, size_t room)
{
	struct bytes text = cur_lenbytes(c);

	if (text.n == 0 || text.n >= room || memchr(text.p, '\0', text.n) != NULL)
		c->bad = true;
	else
		memcpy(out, text.p, text.n);
}

static void get_record(struct cur *c, struct records *out)
{
	struct record r = { 0 };

	get_text(c, r.id, sizeof r.id);
	get_text(c, r.folder, sizeof r.folder);
	r.fingerprint = cur_u64(c);
	r.code = cur_u8(c);
	r.item = cur_lenbytes(c);
	if (c->bad || !item_check(r.item))
		c->bad = true;
	else
		records_add(out, &r);
}

bool index_file_get(struct bytes raw, struct index_file *out)
{
	struct bytes body = { raw.p, raw.n > SUM_BYTES ? raw.n - SUM_BYTES : 0 };
	struct cur c = cur_of(body);
	struct index_file f = { 0 };

	*out = f;
	if (!bytes_is(cur_bytes(&c, strlen(MAGIC)), MAGIC) || load_u64(raw.p + body.n) != bytes_fnv(BYTES_FNV, body))
		return false;
	f.repo_hash = cur_u64(&c);
	get_text(&c, f.folder, sizeof f.folder);
	f.serial = cur_u64(&c);
	while (cur_rest(&c).n > 0)
		get_record(&c, &f.records);
	records_sort(&f.records);
	if (c.bad)
		records_fini(&f.records);
	else
		*out = f;
	return !c.bad;
}

static char *path_of(const struct archive *a, const char *kind)
{
	return mem_fmt("%s/" DIRECTORY "/index-%s", a->home, kind);
}

bool index_file_load(const struct archive *a, const char *kind, struct index_file *out)
{
	char *path = a->home != NULL ? path_of(a, kind) : NULL;
	struct buf raw = { 0 }, why = { 0 };
	bool loaded;

	*out = (struct index_file){ 0 };
	loaded = path != NULL && sealed_file_read(path, &raw, &why) == 1 && index_file_get(buf_view(&raw), out) &&
	         out->repo_hash == a->repo_hash;
	if (!loaded)
		records_fini(&out->records);
	buf_fini(&raw);
	buf_fini(&why);
	free(path);
	return loaded;
}

void index_file_store(const struct archive *a, const char *kind, uint64_t serial, const struct records *records)
{
	struct index_file f = { .repo_hash = a->repo_hash, .serial = serial, .records = *records };
	char *dir = mem_fmt("%s/" DIRECTORY, a->home), *path = path_of(a, kind);
	struct buf raw = { .max = FILE_BYTES_MAX };

	snprintf(f.folder, sizeof f.folder, "%s", a->id);
	index_file_put(&raw, &f);
	if (raw.over || (records->n == 0 && a->dir != NULL)) {
		unlink(path);
	} else {
		mkdir(dir, 0700);
		sealed_file_replace(a->home, path, buf_view(&raw), FILE_SECRET);
	}
	buf_fini(&raw);
	free(path);
	free(dir);
}
