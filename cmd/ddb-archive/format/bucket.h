/*
 * bucket: where exports go and imports come from: a bucket at the endpoint of the archive, or, if the archive is in a directory, the directory
 * HOME/buckets/NAME.
 * Requests are signed with the archive's key, and any client of the API may name a bucket.  So the archive's own prefix is closed to them.
 */
#ifndef ARCHIVE_BUCKET_H
#define ARCHIVE_BUCKET_H

#include "format/record.h"

struct bucket {
	struct repo *repo;
	char *path, *archive;                    /* of the bucket and of the archive, on one server or disk; both end with a slash */
};

/*
 * Open the bucket that the record asks for, with its owner and its encryption, to use names that begin with prefix.
 * write: a directory that is not there is made.  0, or an exit code after saying why.  bucket_close in any case.
 */
int bucket_open(struct record *r, const struct archive_options *o, const char *prefix, bool write, struct bucket *out);
void bucket_close(struct bucket *b);
/* Is this name the archive's, also for a server that resolves "//", "." and ".." in names? */
bool bucket_is_archives(const struct bucket *b, const char *name);
/* Say why a request to the bucket went wrong, and return the exit code. */
int bucket_failed(struct record *r, struct repo *bucket, enum repo_result result);

#endif
