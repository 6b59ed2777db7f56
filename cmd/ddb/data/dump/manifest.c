#include "data/dump/manifest.h"

#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "remote/data.h"

#define STARTED "_started"
#define SUMMARY "manifest-summary.json"
#define FILES "manifest-files.json"
#define DATA "data"
#define MANIFEST_BYTES_MAX ((size_t)64 << 20)

static bool has_file(const char *directory, const char *name)
{
	char *path = mem_fmt("%s/%s", directory, name);
	bool is = dir_is_file(path);

	free(path);
	return is;
}

static bool is_export(const char *directory)
{
	return has_file(directory, SUMMARY) || has_file(directory, STARTED);
}

char *manifest_find(const char *path)
{
	size_t end = strlen(path), from;
	struct bytes name;
	char *directory;

	while (end > 1 && path[end - 1] == '/')
		end--;
	if (is_export(path))
		return mem_copy(path, end);
	for (from = end; from > 0 && path[from - 1] != '/';)
		from--;
	name = (struct bytes){ (const uint8_t *)path + from, end - from };
	directory = from > 0 ? mem_copy(path, from - 1) : mem_str(".");
	if ((bytes_is(name, SUMMARY) || bytes_is(name, DATA)) && is_export(directory))
		return directory;
	free(directory);
	return NULL;
}

static int read_manifest(const char *directory, const char *name, struct buf *text)
{
	char *path = mem_fmt("%s/%s", directory, name);
	int code = DDB_EXIT_USAGE;

	if (!dir_is_file(path))
		log_err("%s: the export is unfinished or incomplete: cannot find %s", directory, name);
	else if (file_read(path, text) != 0)
		log_err("%s: %m", path);
	else
		code = 0;
	free(path);
	return code;
}

static int check_summary(const char *directory, struct bytes summary)
{
	char *format = schema_text(summary, "outputFormat"), *type = schema_text(summary, "exportType");
	int code = DDB_EXIT_USAGE;

	if (strcmp(type, "INCREMENTAL_EXPORT") == 0)
		log_err("%s: an incremental export has changes, not items; load a full export instead", directory);
	else if (strcmp(format, "ION") == 0)
		log_err("%s: an export in Ion cannot be loaded; `ddb import` reads it from its bucket", directory);
	else
		code = 0;
	free(format);
	free(type);
	return code;
}

/* The manifest has S3 keys, but the export may have been copied out of its bucket: use only the last component. */
static int add_file(const char *directory, struct bytes line, struct dir_files *files)
{
	char *key = schema_text(line, "dataFileS3Key");
	const char *slash = strrchr(key, '/');
	int code = DDB_EXIT_USAGE;

	if (slash != NULL)
		dir_files_add(files, mem_fmt("%s/" DATA "%s", directory, slash));
	if (slash == NULL)
		log_err("%s/" FILES ": invalid manifest: a line names no data file", directory);
	else if (!dir_is_file(files->v[files->n - 1]))
		log_err("%s: the export is incomplete: it has no " DATA "%s", directory, slash);
	else
		code = 0;
	free(key);
	return code;
}

int manifest_files(const char *directory, struct dir_files *files)
{
	struct buf text = { .max = MANIFEST_BYTES_MAX };
	int code = read_manifest(directory, SUMMARY, &text);

	if (code == 0)
		code = check_summary(directory, buf_view(&text));
	buf_clear(&text);
	if (code == 0)
		code = read_manifest(directory, FILES, &text);
	for (size_t at = 0, n; code == 0 && at < text.n; at += n + 1) {
		const uint8_t *end = memchr(text.p + at, '\n', text.n - at);

		n = end != NULL ? (size_t)(end - text.p) - at : text.n - at;
		if (n > 0)
			code = add_file(directory, (struct bytes){ text.p + at, n }, files);
	}
	buf_fini(&text);
	return code;
}
