#include "import/import_source.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "base/mem.h"
#include "format/object.h"

#define PART_BYTES ((size_t)8 << 20) /* of a file, fetched at a time */

/* Is this one of the manifest files of an export? */
static bool is_manifest(const char *name)
{
	static const char *const names[] = { "manifest-files.checksum", "manifest-files.json",
		                             "manifest-files.md5",      "manifest-summary.checksum",
		                             "manifest-summary.json",   "manifest-summary.md5" };

	return bytes_among(bytes_str(file_name_of(name)), names, ARRAY_LEN(names));
}

/* S3 tools use empty objects as folders. */
static bool add_source(void *arg, const char *name, uint64_t bytes)
{
	struct import_sources *s = arg;

	if (bytes > 0 && !is_manifest(name) && strstr(name, IMPORT_SOURCE_REPORTS) == NULL &&
	    !export_target_is_in_archive(&s->bucket, name))
		MEM_PUSH(s->v, s->n, (struct import_source){ mem_str(name), bytes });
	return true;
}

int import_source_open(struct job_state *r, const struct archive_options *o, struct bytes where,
                       struct import_sources *out)
{
	struct bytes prefix = object_bytes(where, "Prefix");
	int code;

	*out = (struct import_sources){ .prefix = mem_copy(prefix.p, prefix.n) };
	code = export_target_open(r, o, where, out->prefix, &out->bucket);
	if (code != 0)
		return code;
	return export_target_check(r, out->bucket.repo,
	                           repo_list(out->bucket.repo, out->prefix, NULL, add_source, out));
}

void import_source_close(struct import_sources *s)
{
	for (size_t i = 0; i < s->n; i++)
		free(s->v[i].name);
	free(s->v);
	free(s->prefix);
	export_target_close(&s->bucket);
}

uint64_t import_source_bytes(const struct import_sources *s, size_t files)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < files && i < s->n; i++)
		sum += s->v[i].bytes;
	return sum;
}

uint64_t import_source_offset(const struct import_download *d)
{
	return d->at - (d->part.n - d->part_at);
}

ssize_t import_source_read(void *download, void *to, size_t n)
{
	struct import_download *d = download;
	size_t left = d->part.n - d->part_at;

	if (left == 0 && d->at < d->source->bytes) {
		left = d->source->bytes - d->at < PART_BYTES ? (size_t)(d->source->bytes - d->at) : PART_BYTES;
		buf_clear(&d->part);
		d->part_at = 0;
		d->result = repo_get_part(d->bucket, d->source->name, d->at, left, &d->part);
		if (d->result != REPO_OK) {
			errno = EIO;
			return -1;
		}
		d->at += left;
	}
	n = n < left ? n : left;
	if (n > 0) /* an empty file has no part */
		memcpy(to, d->part.p + d->part_at, n);
	d->part_at += n;
	return (ssize_t)n;
}
