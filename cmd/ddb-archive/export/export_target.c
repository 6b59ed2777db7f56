#include "export/export_target.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "format/object.h"
#include "home/here.h"
#include "repo/s3_endpoint.h"

#define NO_BUCKET "S3NoSuchBucket"
#define DENIED "S3AccessDenied"
#define S3 "s3://"
#define DIR "dir:"

int export_target_check(struct job_state *r, struct repo *bucket, enum repo_result result)
{
	switch (repo_general(bucket, result)) {
	case REPO_OK:
		return 0;
	case REPO_NO_BUCKET:
		return job_state_fail(r, DDB_EXIT_NEGATIVE, NO_BUCKET, "%s", repo_why(bucket));
	case REPO_REFUSED:
		return job_state_fail(r, DDB_EXIT_REFUSED, DENIED, "%s", repo_why(bucket));
	case REPO_UNAVAILABLE:
		return job_state_fail(r, DDB_EXIT_UNAVAILABLE, "S3Unavailable", "%s", repo_why(bucket));
	default:
		return job_state_fail(r, DDB_EXIT_IO, "S3Error", "%s", repo_why(bucket));
	}
}

/* --- the archive's prefix */

/*
 * Remove empty components, "." and "..".  A last component without a slash stays, because it may be the prefix of a
 * longer one.
 */
static char *normalize_path(const char *path)
{
	char *out = mem_str(path);
	size_t n = 0;

	for (const char *slash; (slash = strchr(path, '/')) != NULL; path = slash + 1) {
		struct bytes part = { (const uint8_t *)path, (size_t)(slash - path) };

		if (bytes_is(part, "..")) {
			for (n -= n > 0; n > 0 && out[n - 1] != '/';)
				n--;
		} else if (part.n > 0 && !bytes_is(part, ".")) {
			memcpy(out + n, path, part.n + 1);
			n += part.n + 1;
		}
	}
	strcpy(out + n, path);
	return out;
}

/* A ".." can leave the bucket with path-style URLs, but not with virtual-hosted ones.  Check both. */
bool export_target_is_in_archive(const struct export_target *b, const char *name)
{
	char *inner = normalize_path(name), *archive = normalize_path(b->archive);
	char *paths[] = { mem_fmt("%s%s", b->path, name), mem_fmt("%s%s", b->path, inner) };
	char *own = normalize_path(b->path);
	bool is = !b->shared && bytes_starts(bytes_str(paths[0]), bytes_str(archive));

	for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
		char *resolved = normalize_path(paths[i]);

		is |= bytes_starts(bytes_str(resolved), bytes_str(archive)) &&
		      !(b->shared && bytes_starts(bytes_str(resolved), bytes_str(own)));
		free(resolved);
		free(paths[i]);
	}
	free(own);
	free(inner);
	free(archive);
	return is;
}

/* --- opening */

static char *real_folder(const char *path)
{
	char *real = realpath(path, NULL), *folder = mem_fmt("%s/", real != NULL ? real : path);

	free(real);
	return folder;
}

static int make_bucket(const char *parent, const char *path)
{
	char *all = mem_fmt("%s/buckets", parent);
	int r = mkdir(all, 0700) == 0 || errno == EEXIST ? 0 : -1;

	free(all);
	return r == 0 && (path == NULL || mkdir(path, 0700) == 0 || errno == EEXIST) ? 0 : -1;
}

static bool has_prefix(const char *path, const char *prefix)
{
	char *url = mem_fmt(DIR "%s", path);
	struct buf why = { 0 };
	struct repo *bucket = repo_open(&(struct repo_options){ .url = url, .any_name = true }, &why);
	bool has = false;

	if (bucket != NULL)
		repo_has_any(bucket, prefix, &has);
	repo_close(bucket);
	buf_fini(&why);
	free(url);
	return has;
}

struct wanted {
	const char *name, *prefix;
	bool write;
};

/*
 * On several hosts a bucket that this home has of its own stays in use, because scripts expect files there.  A reader
 * takes it only if it has the prefix, or if there is no shared one.
 */
static bool is_local(const struct wanted *w, const char *local, const char *shared)
{
	if (access(local, X_OK) != 0)
		return false;
	return w->write || access(shared, X_OK) != 0 || has_prefix(local, w->prefix);
}

/* archive: the URL of a directory, or NULL. */
static int find_directory(struct job_state *r, const char *archive, const struct wanted *w, struct export_target *b)
{
	char *here = mem_fmt("%s/archive", r->a->home),
	     *root = real_folder(archive != NULL ? archive + strlen(DIR) : here);
	char *local = mem_fmt("%s/buckets/%s", r->a->home, w->name), *shared = mem_fmt("%sbuckets/%s/", root, w->name);
	bool hosts = here_lacks_some(r->a->home, &r->a->cluster);
	/* A cluster on one machine may have been recovered from one on several hosts, and reads its exports. */
	bool share = archive != NULL && (hosts || (!w->write && access(shared, X_OK) == 0)) &&
	             !is_local(w, local, shared);
	const char *path = share ? shared : local;
	int code = 0;

	if (w->write && make_bucket(share ? root : r->a->home, path) != 0)
		code = job_state_fail(r, DDB_EXIT_IO, "S3Error", "%s: %s", path, strerror(errno));
	else if (access(path, X_OK) != 0)
		code = job_state_fail(r, DDB_EXIT_NEGATIVE, NO_BUCKET, "%s: %s%s", path, strerror(errno),
		                      share ? "; if another host has this bucket in its home, move it there" : "");
	if (code == 0 && share && w->write && (make_bucket(r->a->home, NULL) != 0 || symlink(shared, local) != 0) &&
	    errno != EEXIST)
		log_warn("%s: cannot make a link to %s: %m", local, shared);
	b->path = real_folder(path);
	b->archive = root;
	b->shared = strcmp(b->path, shared) == 0;
	if (code == 0 && hosts && w->write && !b->shared)
		log_warn("%s is a directory in this host's home, so other hosts may not find these files; %s%s", local,
		         archive != NULL ? "move it to " : "give the cluster an archive that all hosts reach",
		         archive != NULL ? shared : "");
	free(here);
	free(local);
	free(shared);
	return code;
}

/* A copy of an attribute of the request, or NULL. */
static char *request_attribute(struct bytes where, const char *name)
{
	struct bytes v = object_bytes(where, name);

	return v.n > 0 ? mem_copy(v.p, v.n) : NULL;
}

static int open_repo(struct job_state *r, struct bytes where, struct repo_options o, bool s3, struct export_target *b)
{
	char *url = mem_fmt("%s%s", s3 ? S3 : DIR, b->path), *owner = request_attribute(where, "BucketOwner"),
	     *key = request_attribute(where, "SseKey");
	struct bytes algorithm = object_bytes(where, "SseAlgorithm");
	struct buf why = { 0 };
	int code = 0;

	o.url = url;
	o.any_name = true;
	o.owner = owner;
	o.kms_key = key;
	o.encryption = bytes_is(algorithm, "AES256") ? "AES256" : algorithm.n > 0 || key != NULL ? "aws:kms" : NULL;
	if (!s3 && o.encryption != NULL)
		log_warn("%s is a directory, so the files of the export are not encrypted", b->path);
	b->repo = repo_open(&o, &why);
	if (b->repo == NULL)
		code = job_state_fail(r, DDB_EXIT_USAGE, "S3Error", "%.*s", BYTES_ARG(why));
	buf_fini(&why);
	free(url);
	free(owner);
	free(key);
	return code;
}

static int open_target(struct job_state *r, const struct archive_options *o, struct bytes where, const char *prefix,
                       bool write, struct export_target *out)
{
	struct repo_options archive = archive_repo_options(r->a, o);
	bool s3 = archive.url != NULL && bytes_starts(bytes_str(archive.url), BYTES_LIT(S3));
	char *name = request_attribute(where, "Bucket");
	int code = 0;

	*out = (struct export_target){ .repo = NULL };
	if (name == NULL || !s3_endpoint_is_bucket_name(name)) {
		code = job_state_fail(r, DDB_EXIT_NEGATIVE, NO_BUCKET, "%.100s: invalid bucket name",
		                      name != NULL ? name : "");
	} else if (s3) {
		out->path = mem_fmt("%s/", name);
		out->archive = mem_fmt("%s/", archive.url + strlen(S3));
	} else {
		code = find_directory(r, archive.url, &(struct wanted){ name, prefix, write }, out);
	}
	if (code == 0 && export_target_is_in_archive(out, prefix))
		code = job_state_fail(r, DDB_EXIT_REFUSED, DENIED,
		                      "the cluster keeps its archive under this prefix of the bucket %s; name another "
		                      "prefix or another bucket",
		                      name);
	free(name);
	return code == 0 ? open_repo(r, where, archive, s3, out) : code;
}

int export_target_open(struct job_state *r, const struct archive_options *o, struct bytes where, const char *prefix,
                       struct export_target *out)
{
	return open_target(r, o, where, prefix, false, out);
}

int export_target_begin(struct job_state *r, const struct archive_options *o, struct bytes where, const char *folder,
                        struct export_target *out)
{
	struct bytes prefix = object_bytes(where, "Prefix");
	char *started;
	int code;

	while (bytes_ends(prefix, BYTES_LIT("/")))
		prefix.n--;
	started = mem_fmt("%.*s%s%s/_started", BYTES_ARG(prefix), prefix.n > 0 ? "/" : "", folder);
	code = open_target(r, o, where, started, true, out);
	if (code == 0)
		code = export_target_check(r, out->repo, repo_put(out->repo, started, BYTES_NONE));
	*strrchr(started, '/') = '\0';
	out->folder = started;
	return code;
}

void export_target_close(struct export_target *b)
{
	repo_close(b->repo);
	free(b->path);
	free(b->archive);
	free(b->folder);
}
