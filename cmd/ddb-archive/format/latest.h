/*
 * latest: an object that changes, as a series CLUSTER/KIND/TIME of which only the highest name counts.
 * Functions return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_FORMAT_LATEST_H
#define ARCHIVE_FORMAT_LATEST_H

#include "format/archive.h"

struct latest_names { /* the numbers in them, ascending */
	uint64_t *v;
	size_t n;
};

int latest_list(struct archive *a, const char *kind, struct latest_names *out); /* the caller frees out->v */
/* Store an object under *time or a slightly later time, which *time gets.  It supersedes and deletes the old ones. */
int latest_replace(struct archive *a, const char *kind, const struct latest_names *old, uint64_t *time,
                   struct bytes raw);
int latest_put(struct archive *a, const char *kind, uint64_t time, struct bytes raw); /* replace all */
/* Append the object, if there is one.  One under the key of another copy counts as none. */
int latest_get(struct archive *a, const char *kind, struct buf *raw);

#endif
