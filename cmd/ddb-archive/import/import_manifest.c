#include "import/import_manifest.h"

#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/mem.h"
#include "base/text.h"
#include "export/export_file.h"
#include "format/object.h"
#include "import/import_source.h"
#include "json/pjson.h"

#define DATA "data/"
#define MANIFEST "manifest-files"
#define MD5_BYTES EXPORT_FILE_MD5_BYTES

struct checking {
	struct job_state *r;
	const struct export_target *bucket;
	const char *prefix;
	struct import_source *file; /* all with the name DIR/data/NAME, sorted; also empty ones, which may be cut off */
	size_t files;
	char *dir; /* of the current export, with its slash */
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
	return r == REPO_UNAVAILABLE ? export_target_check(c->r, c->bucket->repo, r) : 0;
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

/* --- the data files ----------------------------------------------------------------------------------------------- */

static int check_file(const struct checking *c, const struct import_source *file, const uint8_t md5[MD5_BYTES])
{
	struct import_download d = { .bucket = c->bucket->repo, .source = file };
	uint8_t is[EVP_MAX_MD_SIZE], piece[BUFSIZ];
	EVP_MD_CTX *md = EVP_MD_CTX_new();

	if (md == NULL || EVP_DigestInit_ex(md, EVP_md5(), NULL) != 1)
		abort();
	for (ssize_t n; (n = import_source_read(&d, piece, sizeof piece)) > 0;)
		EVP_DigestUpdate(md, piece, (size_t)n);
	EVP_DigestFinal_ex(md, is, NULL);
	EVP_MD_CTX_free(md);
	buf_fini(&d.part);
	if (d.result == REPO_OK && memcmp(is, md5, MD5_BYTES) != 0)
		return fail_mismatch(c, file->name, "does not have the MD5 that its manifest lists");
	return export_target_check(c->r, d.bucket, d.result);
}

/* entry: a line of the manifest. */
static int check_entry(const struct checking *c, struct bytes entry)
{
	struct bytes key = object_bytes(entry, "dataFileS3Key"), last = BYTES_NONE;
	uint8_t md5[MD5_BYTES];
	char *name;
	size_t i;
	int code = 0;

	while (key.n > 0)
		last = text_take_until(&key, '/');
	if (last.n == 0 || !read_md5(object_bytes(entry, "md5Checksum"), md5))
		return 0;
	name = mem_fmt("%s" DATA "%.*s", c->dir, BYTES_ARG(last));
	ARRAY_BISECT(i, c->files, strcmp(c->file[i].name, name) < 0);
	if (i < c->files && strcmp(c->file[i].name, name) == 0)
		code = check_file(c, &c->file[i], md5);
	else if (bytes_starts(bytes_str(name), bytes_str(c->prefix)))
		code = fail_mismatch(c, name, "is missing");
	free(name);
	return code;
}

static int check_export(const struct checking *c)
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
			code = check_entry(c, item_build_view(&b));
		json_read_fini(&r);
	}
	item_build_fini(&b);
	buf_fini(&manifest);
	return code;
}

/* Is the name DIR/data/NAME?  *dir: DIR with its slash, which may be empty. */
static bool is_data(const char *name, struct bytes *dir)
{
	const char *slash = strrchr(name, '/');

	*dir = (struct bytes){ (const uint8_t *)name, slash != NULL ? (size_t)(slash + 1 - name) : 0 };
	if (!bytes_is(*dir, DATA) && !bytes_ends(*dir, BYTES_LIT("/" DATA)))
		return false;
	dir->n -= strlen(DATA);
	return true;
}

static bool add_data_file(void *arg, const char *name, uint64_t bytes)
{
	struct checking *c = arg;
	struct bytes dir;

	if (is_data(name, &dir) && !export_target_is_in_archive(c->bucket, name))
		MEM_PUSH(c->file, c->files, (struct import_source){ mem_str(name), bytes });
	return true;
}

int import_manifest_check(struct job_state *r, const struct export_target *b, const char *prefix)
{
	struct checking c = { .r = r, .bucket = b, .prefix = prefix };
	int code = export_target_check(r, b->repo, repo_list(b->repo, prefix, NULL, add_data_file, &c));
	struct bytes dir;

	for (size_t i = 0; i < c.files && code == 0; i++) {
		if (!is_data(c.file[i].name, &dir) || (c.dir != NULL && bytes_is(dir, c.dir)))
			continue;
		free(c.dir);
		c.dir = mem_copy(dir.p, dir.n);
		code = check_export(&c);
	}
	for (size_t i = 0; i < c.files; i++)
		free(c.file[i].name);
	free(c.file);
	free(c.dir);
	return code;
}
