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
	bool shared;          /* it is ARCHIVE/buckets/NAME, which is no part of the archive */
};

/*
 * Open a bucket for names that begin with prefix.
 *   where  the job's request, or a map in it: Bucket, BucketOwner, SseAlgorithm and SseKey
 *   write  create a missing directory
 * Returns 0, or an exit code after logging why.  Call export_target_close in either case.
 */
int export_target_open(struct job_state *r, const struct archive_options *o, struct bytes where, const char *prefix,
                       bool write, struct export_target *out);
void export_target_close(struct export_target *b);
/* Does this name lie in the archive, even on a server that resolves "//", "." and ".."? */
bool export_target_is_in_archive(const struct export_target *b, const char *name);
/* Record a failed request to the bucket as the job's failure, and return the exit code. */
int export_target_failed(struct job_state *r, struct repo *bucket, enum repo_result result);

#endif
