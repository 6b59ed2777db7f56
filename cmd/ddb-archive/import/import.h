/*
 * import: creates a table from files in a bucket.
 * Like a table that is being restored, it is closed to clients until all files are read.  Its definition has the
 * attribute Restore, whose member Import is the id of the job's record.
 * Items are written in pieces.  If a key occurs several times, the last item wins: pieces are written in order, and of
 * each piece only the last item of each key.  Each piece is a step of the record, so a resumed import repeats at most
 * one piece and gives the same result.  Fault point: import.item.
 */
#ifndef ARCHIVE_IMPORT_IMPORT_H
#define ARCHIVE_IMPORT_IMPORT_H

#include "data/key.h"
#include "format/job_state.h"

#define IMPORT_KIND "import"

/*
 * Run or resume the import that the record describes.  Returns 0, or an exit code after logging why.  DDB_EXIT_LINES:
 * some items were rejected, and the others are imported.
 */
int import_run(struct job_state *r, const struct archive_options *o);

/* The id of the import that fills this table; empty: none does.  Returns 0, or an exit code after logging why. */
int import_of(struct archive *a, const char *table, char id[JOB_STATE_ID_MAX]);

/* Append the key of an item.  If it has none, append the reason to why, and return false. */
bool import_key(struct buf *key, struct key_hasher *h, const struct key_schema *s, struct bytes item, struct buf *why);

/*
 * Build a definition for autoadmin's verb "create" from JSON, as `aws dynamodb` takes or prints it.  Returns false with
 * a reason in why.
 */
bool import_define(struct item_build *b, struct bytes json, struct buf *why);

#endif
