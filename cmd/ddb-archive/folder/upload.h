/*
 * upload: the data objects of a folder: segments, parts of snapshots, and the access records.
 * An object gets a name that no other has, and has no effect until a commit enters its row.  So it is stored without a
 * condition and without asking who owns the folder.
 * Functions that return int return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_FOLDER_UPLOAD_H
#define ARCHIVE_FOLDER_UPLOAD_H

#include "format/archive.h"
#include "manifest/row_list.h"

struct upload {
	const char *key;   /* of the row; the object's name begins with it */
	struct bytes head; /* of the row */
	struct bytes raw;  /* the object (format/object.h) */
	uint64_t key_id;   /* as for repo_encrypt; 0 for the current key */
};

/*
 * Store the object, and add its row to `staged`, for a later upload_enter.  Do not call this within an edit.
 * In a folder of format 1 the key is the object's name, so the object counts at once.  The result is then
 * DDB_EXIT_BUSY, without logging, if another writer has stored other contents under that name.
 */
int upload_store(struct archive *a, const struct upload *u, struct row_list *staged);
/* rows_put for such a row.  DDB_EXIT_UNAVAILABLE: the upload is so old that prune may have deleted it. */
int upload_enter(struct archive *a, const struct manifest_row *row);

/* Is raw intact, and the object of this row? */
bool upload_matches(const struct manifest_row *row, struct bytes raw);
/* Replace *raw by the row's object.  REPO_DAMAGED unless it matches.  A failure is not logged. */
enum repo_result upload_get(const struct archive *a, const struct manifest_row *row, struct buf *raw);

/* A new name: the stem, the serial number of the commit that is current, and random digits.  The caller frees it. */
char *upload_name(const char *stem, uint64_t serial);
/* Is this the name of a data object or of a page, within its folder?  Then *serial is the number in it. */
bool upload_parse(const char *name, uint64_t *serial);

#endif
