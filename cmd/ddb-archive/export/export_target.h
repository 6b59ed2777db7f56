/*
 * export_target: where exports go and imports come from: a bucket at the endpoint of the archive, or, if the archive is
 * in a directory, the directory HOME/buckets/NAME.
 * Requests are signed with the archive's key, and any client of the API may name a bucket.  So the archive's own prefix
 * is closed to them.
 */
#ifndef ARCHIVE_EXPORT_EXPORT_TARGET_H
#define ARCHIVE_EXPORT_EXPORT_TARGET_H

#include "format/job_state.h"

struct export_target {
	struct repo *repo;
	char *path, *archive; /* of the bucket and of the archive, on one server or disk; both end with a slash */
};

/*
 * Open the bucket that the record asks for, with its owner and its encryption, to use names that begin with prefix.
 * write: a directory that is not there is made.  0, or an exit code after saying why.  export_target_close in any case.
 */
int export_target_open(struct job_state *r, const struct archive_options *o, const char *prefix, bool write,
                       struct export_target *out);
void export_target_close(struct export_target *b);
/* Is this name the archive's, also for a server that resolves "//", "." and ".." in names? */
bool export_target_is_in_archive(const struct export_target *b, const char *name);
/* Say why a request to the bucket went wrong, and return the exit code. */
int export_target_failed(struct job_state *r, struct repo *bucket, enum repo_result result);

#endif
