/*
 * tables: the rows table/TABLE, one for each table of which the archive has anything (manifest/coverage.h).
 * Functions return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_FOLDER_TABLES_H
#define ARCHIVE_FOLDER_TABLES_H

#include "format/archive.h"
#include "manifest/coverage.h"

/* For a table without a row, *out is empty but for its id.  Call coverage_fini in either case. */
int tables_get(struct archive *a, uint64_t table, struct coverage *out);
/* All of them, ascending by id.  Call tables_free in either case. */
int tables_list(struct archive *a, struct coverage **out, size_t *n);
void tables_free(struct coverage *v, size_t n);
/* Before a loop that reads some rows t/TABLE/... of each of n tables.  If they are many, read their pages at once. */
void tables_prefetch(struct archive *a, size_t n);

/* For the edit that has read c.  A row that is unchanged is not written. */
int tables_put(struct archive *a, const struct coverage *c);
int tables_delete(struct archive *a, uint64_t table);

#endif
