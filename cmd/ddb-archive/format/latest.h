/*
 * latest: an object that changes, as a series CLUSTER/KIND/TIME of which only the highest name counts.
 * Functions return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_FORMAT_LATEST_H
#define ARCHIVE_FORMAT_LATEST_H

#include "format/archive.h"

/*
 * Store an object under this time or a slightly later one, and delete the others.
 *   last  gets the new name's time.  Unless it was 0, it names the only other object, which saves a listing
 */
int latest_put(struct archive *a, const char *kind, uint64_t time, struct bytes raw, uint64_t *last);
/* Append the object, if there is one.  One under the key of another copy counts as none. */
int latest_get(struct archive *a, const char *kind, struct buf *raw);

#endif
