/*
 * table_fill: writes items directly to the nodes, in concurrent batches and in any order.  A failed batch is sent
 * again, which is safe because each key occurs only once.
 * It renews the host's claim to the table, so a process that has hung does not go on after another has taken over.
 */
#ifndef ARCHIVE_RESTORE_TABLE_FILL_H
#define ARCHIVE_RESTORE_TABLE_FILL_H

#include "calls/locate.h"
#include "format/archive.h"

struct table_fill;

struct table_fill *table_fill_begin(const struct archive *a, const struct location *to);
int table_fill_item(struct table_fill *f, struct bytes item); /* 0, or an exit code after logging why */
/* Write the rest unless code is a failure, wait, and free f.  Returns that failure, or one of its own. */
int table_fill_end(struct table_fill *f, int code);

#endif
