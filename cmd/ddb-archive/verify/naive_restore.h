/*
 * naive_restore: a second, deliberately simple implementation of point-in-time recovery, against which `drill` checks
 * pitr.h.  It loads a snapshot into SQLite and applies every change in order.  It is slow, and shares little code with
 * pitr.c.  Where possible it starts from an earlier snapshot than pitr.c does, so that the later one is tested too.
 */
#ifndef ARCHIVE_VERIFY_NAIVE_RESTORE_H
#define ARCHIVE_VERIFY_NAIVE_RESTORE_H

#include "base/hash.h"
#include "format/inventory.h"
#include "pitr/pitr.h"

struct naive_restore_tally { /* a digest of a set of items, independent of their order */
	uint64_t items, sum[4];
};

/* secret: a random key that exists only in memory.  Tallies can be compared if they have the same. */
void naive_restore_tally_item(struct naive_restore_tally *t, const struct hash_hmac *secret, struct bytes item);

/*
 * Digest the table as of `time`.  i and p describe the same table.  Returns 0, or an exit code
 * after logging why: DDB_EXIT_NEGATIVE if an object is damaged or missing.
 */
int naive_restore_tally(struct archive *a, const struct inventory *i, const struct pitr *p, uint64_t time,
                        const struct hash_hmac *secret, struct naive_restore_tally *out);

#endif
