/*
 * import: makes a table from files in a bucket.
 * The table keeps clients out until all is read, as one that is being restored: its definition has the attribute
 * Restore, whose Import is the id of the record.
 * Of items with the same key the last one counts: they are written piece by piece, and only the last one of each piece.
 * A piece is a step of the record, so a process that goes on after a crash writes at most one again, and the result is
 * the same.
 * Fault point: import.item.
 */
#ifndef ARCHIVE_IMPORT_IMPORT_H
#define ARCHIVE_IMPORT_IMPORT_H

#include "format/job_state.h"

#define IMPORT_KIND "import"

/*
 * Do what the record asks for, or the rest of it.  0, or an exit code after saying why.  DDB_EXIT_LINES: some items
 * were refused; the others are there.
 */
int import_run(struct job_state *r, const struct archive_options *o);

/* Is the table one that an import makes just now?  Then id is that of the import. */
bool import_of(struct archive *a, const char *table, char id[JOB_STATE_ID_MAX]);

/*
 * For autoadmin's verb create, from a table's description in JSON, as `aws dynamodb` takes it and prints it.  False
 * with a reason.
 */
bool import_define(struct item_build *b, struct bytes json, struct buf *why);

#endif
