#include "import/import_manifest.h"

#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/mem.h"
#include "base/text.h"
#include "export/export_file.h"
#include "format/object.h"
#include "json/pjson.h"

#define DATA "data/"
#define MANIFEST "manifest-files"
#define MD5_BYTES 16
#define PART_BYTES ((size_t)8 << 20) /* of a file, fetched at a time */

struct listed {
	char *name; /* in the bucket; owned */
	uint8_t md5[MD5_BYTES];
	bool seen;
};

struct checking {
	struct job_state *r;
	const struct export_target *bucket;
	const char *prefix;
	char *dir;           /* of the current export, with its slash; NULL: none yet */
	struct listed *file; /* those with the prefix, sorted by name */
	size_t files;
	int code;
};

static int fail_mismatch(const struct checking *c, const char *name, const char *how)
{
	return job_state_fail(c->r, DDB_EXIT_NEGATIVE, "ManifestMismatch",
	                      "%s %s; copy the export again, or delete %s" MANIFEST
	                      ".json to import the files as they are",
	                      name, how, c->dir);
}

/* In base64, or in hexadecimal digits. */
static bool read_md5(struct bytes text, uint8_t md5[MD5_BYTES])
{
	uint8_t room[MD5_BYTES + 2];
	size_t n;

	if (bytes_hex(text, md5, MD5_BYTES))
		return true;
	if (json_base64_size(text) > sizeof room || !json_base64_decode(text, room, &n) || n != MD5_BYTES)
		return false;
	memcpy(md5, room, MD5_BYTES);
	return true;
}

/* --- the manifest ------------------------------------------------------------------------------------------------- */

/* out stays empty if the file is missing or forbidden: the credentials need to cover only the data files. */
static int fetch(const struct checking *c, const char *suffix, struct buf *out)
{
	char *name = mem_fmt("%s" MANIFEST ".%s", c->dir, suffix);
	enum repo_result r = export_target_is_in_archive(c->bucket, name) ? REPO_ABSENT
	                                                                  : repo_get(c->bucket->repo, name, out);

	free(name);
	return r == REPO_UNAVAILABLE ? export_target_failed(c->r, c->bucket->repo, r) : 0;
}

static int check_manifest(const struct checking *c, struct bytes manifest)
{
	uint8_t is[MD5_BYTES], wanted[MD5_BYTES];
	struct buf sum = { 0 };
	int code = fetch(c, "md5", &sum);
	struct bytes text;

	if (code == 0 && sum.n == 0)
		code = fetch(c, "checksum", &sum);
	text = buf_view(&sum);
	export_file_md5(manifest, is);
	if (text.n > 0 && read_md5(text_trim(text_line(&text)), wanted) && memcmp(is, wanted, MD5_BYTES) != 0)
		code = fail_mismatch(c, MANIFEST ".json", "does not have the MD5 that is written beside it");
	buf_fini(&sum);
	return code;
}

static void add_listed(struct checking *c, struct bytes entry)
{
	struct bytes key = object_bytes(entry, "dataFileS3Key");
	struct listed f = { .seen = false };
	size_t n = 0;

	while (n < key.n && key.p[key.n - n - 1] != '/')
		n++;
	if (n == 0 || !read_md5(object_bytes(entry, "md5Checksum"), f.md5))
		return;
	f.name = mem_fmt("%s" DATA "%.*s", c->dir, (int)n, (const char *)key.p + key.n - n);
	if (!bytes_starts(bytes_str(f.name), bytes_str(c->prefix))) {
		free(f.name);
		return;
	}
	MEM_PUSH(c->file, c->files, f);
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct listed *)a)->name, ((const struct listed *)b)->name);
}

static int begin_export(struct checking *c)
{
	char message[PJSON_MESSAGE_MAX];
	struct buf manifest = { 0 };
	struct item_build b;
	struct json_read r;
	int code = fetch(c, "json", &manifest);

	if (manifest.n > 0)
		code = check_manifest(c, buf_view(&manifest));
	item_build_init(&b);
	for (struct bytes rest = buf_view(&manifest); code == 0 && rest.n > 0;) {
		json_read_init(&r, text_line(&rest), JSON_DEPTH_MAX);
		json_read_next(&r);
		if (pjson_item(&r, &b, message))
			add_listed(c, item_build_view(&b));
		json_read_fini(&r);
	}
	if (c->files > 0)
		qsort(c->file, c->files, sizeof *c->file, by_name);
	item_build_fini(&b);
	buf_fini(&manifest);
	return code;
}

static void end_export(struct checking *c)
{
	for (size_t i = 0; i < c->files; i++) {
		if (c->code == 0 && !c->file[i].seen)
			c->code = fail_mismatch(c, c->file[i].name, "is missing");
		free(c->file[i].name);
	}
	c->files = 0;
	free(c->dir);
}

/* --- the data files ----------------------------------------------------------------------------------------------- */

static int check_file(const struct checking *c, const struct listed *f, uint64_t bytes)
{
	EVP_MD_CTX *md = EVP_MD_CTX_new();
	enum repo_result r = REPO_OK;
	uint8_t is[EVP_MAX_MD_SIZE];
	struct buf part = { 0 };

	if (md == NULL || EVP_DigestInit_ex(md, EVP_md5(), NULL) != 1)
		abort();
	for (uint64_t at = 0; at < bytes && r == REPO_OK; at += PART_BYTES) {
		buf_clear(&part);
		r = repo_get_part(c->bucket->repo, f->name, at,
		                  bytes - at < PART_BYTES ? (size_t)(bytes - at) : PART_BYTES, &part);
		EVP_DigestUpdate(md, part.p, part.n);
	}
	EVP_DigestFinal_ex(md, is, NULL);
	EVP_MD_CTX_free(md);
	buf_fini(&part);
	if (r != REPO_OK)
		return export_target_failed(c->r, c->bucket->repo, r);
	return memcmp(is, f->md5, MD5_BYTES) == 0
	               ? 0
	               : fail_mismatch(c, f->name, "does not have the MD5 that its manifest lists");
}

/* Is the name DIR/data/NAME?  *n: the length of DIR/, which may be 0. */
static bool is_data(const char *name, size_t *n)
{
	const char *slash = strrchr(name, '/');

	if (slash == NULL || (size_t)(slash + 1 - name) < strlen(DATA))
		return false;
	*n = (size_t)(slash + 1 - name) - strlen(DATA);
	return strncmp(name + *n, DATA, strlen(DATA)) == 0 && (*n == 0 || name[*n - 1] == '/');
}

static int find_name(const void *name, const void *f)
{
	return strcmp(name, ((const struct listed *)f)->name);
}

static bool check_one(void *arg, const char *name, uint64_t bytes)
{
	struct checking *c = arg;
	struct listed *f;
	size_t n;

	if (!is_data(name, &n) || export_target_is_in_archive(c->bucket, name))
		return true;
	if (c->dir == NULL || !bytes_is((struct bytes){ (const uint8_t *)name, n }, c->dir)) {
		end_export(c);
		c->dir = mem_copy(name, n);
		if (c->code == 0)
			c->code = begin_export(c);
	}
	f = c->code == 0 && c->files > 0 ? bsearch(name, c->file, c->files, sizeof *c->file, find_name) : NULL;
	if (f != NULL) {
		f->seen = true;
		c->code = check_file(c, f, bytes);
	}
	return c->code == 0;
}

int import_manifest_check(struct job_state *r, const struct export_target *b, const char *prefix)
{
	struct checking c = { .r = r, .bucket = b, .prefix = prefix };
	enum repo_result listed = repo_list(b->repo, prefix, NULL, check_one, &c);

	if (c.code == 0 && listed != REPO_OK)
		c.code = export_target_failed(r, b->repo, listed);
	end_export(&c);
	free(c.file);
	return c.code;
}
