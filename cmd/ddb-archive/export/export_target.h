/*
 * export_target: the bucket that an export writes or an import reads.  It is at the archive's S3 endpoint.  If the
 * archive is in a directory, it is the directory HOME/buckets/NAME, or on several hosts ARCHIVE/buckets/NAME, which all
 * of them reach.
 * Requests are signed with the archive's credentials, and any client of the API may name a bucket.  So access to the
 * archive's own prefix is denied.
 */
#ifndef ARCHIVE_EXPORT_EXPORT_TARGET_H
#define ARCHIVE_EXPORT_EXPORT_TARGET_H

#include "format/job_state.h"

struct export_target {
	struct repo *repo;
	char *path, *archive; /* of the bucket and of the archive; both end with a slash */
	char *folder;         /* only after export_target_begin: PREFIX/FOLDER, without a slash at its end */
	bool shared;          /* it is ARCHIVE/buckets/NAME, which is no part of the archive */
};

/*
 * Open a bucket to read the names that begin with prefix.
 *   where  the job's request, or a map in it: Bucket, BucketOwner, Prefix, SseAlgorithm and SseKey
 * Returns 0, or an exit code after logging why.  Call export_target_close in either case.
 */
int export_target_open(struct job_state *r, const struct archive_options *o, struct bytes where, const char *prefix,
                       struct export_target *out);
/* The same to write into this folder below Prefix.  It creates a missing directory, and puts the file _started. */
int export_target_begin(struct job_state *r, const struct archive_options *o, struct bytes where, const char *folder,
                        struct export_target *out);
void export_target_close(struct export_target *b);
/* Does this name lie in the archive, even on a server that resolves "//", "." and ".."? */
bool export_target_is_in_archive(const struct export_target *b, const char *name);
/* Returns 0 for REPO_OK.  Any other result of a request to the bucket becomes the job's failure. */
int export_target_check(struct job_state *r, struct repo *bucket, enum repo_result result);

#endif
