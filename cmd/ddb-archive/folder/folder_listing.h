/*
 * folder_listing: the objects that the storage has in the folder a->id, for comparison with the rows of its manifest.
 *
 * Load the manifest first.  An object is stored before its row is committed, so the listing then has the object of
 * every row, unless that is lost or a later commit has removed the row.
 */
#ifndef ARCHIVE_FOLDER_LISTING_H
#define ARCHIVE_FOLDER_LISTING_H

#include "format/archive.h"
#include "manifest/row_list.h"

struct folder_listing {          /* zeroed is empty.  Its keys are names within the folder */
	struct row_list objects; /* without foreign files.  Each has its size, and repo_last_tag as `sum` */
	struct row_list cold;    /* those that must be restored from their storage class before they can be read */
	uint64_t bytes;          /* of all objects */
};

/* Add the objects whose names begin with the prefix.  Returns 0, or an exit code after logging why. */
int folder_listing_read(const struct archive *a, const char *prefix, struct folder_listing *out);
void folder_listing_fini(struct folder_listing *l);

/*
 * What reading the row's object would return, as far as the listing shows: REPO_OK, REPO_ABSENT, REPO_DAMAGED (it has
 * another size) or REPO_COLD.
 */
enum repo_result folder_listing_check(const struct folder_listing *l, const struct manifest_row *row);

bool folder_listing_is_own(const char *name); /* false: it is the name of a foreign file */

#endif
