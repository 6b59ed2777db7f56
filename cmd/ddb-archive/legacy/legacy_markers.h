/*
 * legacy_markers: stores the rows of tables as the markers of format 1.  It is the reverse of legacy_tables.h.
 * Only the difference to the row that the edit has read is stored, so the changes of concurrent writers survive.
 * Does not: log.  A failure sets repo_why.
 */
#ifndef ARCHIVE_LEGACY_LEGACY_MARKERS_H
#define ARCHIVE_LEGACY_LEGACY_MARKERS_H

#include "legacy/legacy_tables.h"

/*
 * Store those of the changes that are rows of tables, and enter them in t.  REPO_EXISTS: another writer has changed the
 * floor or the ranges of such a table.  Nothing is stored then, and t has that writer's row.
 */
enum repo_result legacy_markers_store(struct archive *a, struct legacy_tables *t, struct legacy_heads *heads,
                                      const struct row_list *changes);

#endif
