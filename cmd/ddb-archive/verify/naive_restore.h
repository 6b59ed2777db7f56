/*
 * naive_restore: the items of a table as they were at some time, found in the plainest way: every change is applied, in
 * order, to a table of SQLite that begins as a snapshot.  It is slow, and shares little code with past, which it is
 * compared with.
 * Where it can, it begins with an earlier snapshot than past does, so that the later one is tested as well.
 */
#ifndef ARCHIVE_VERIFY_NAIVE_RESTORE_H
#define ARCHIVE_VERIFY_NAIVE_RESTORE_H

#include "format/inventory.h"
#include "pitr/pitr.h"

struct naive_restore_tally { /* of items in any order; equal for equal items */
	uint64_t items, sum[4];
};

void naive_restore_tally_item(struct naive_restore_tally *t, struct bytes item);

/*
 * i: of the table, after inventory_times; p: the same table.
 * 0, or an exit code after saying why: DDB_EXIT_NEGATIVE if an object is damaged or missing.
 */
int naive_restore_tally(struct archive *a, const struct inventory *i, const struct pitr *p, uint64_t time,
                        struct naive_restore_tally *out);

#endif
