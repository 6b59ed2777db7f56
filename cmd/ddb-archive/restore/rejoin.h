/*
 * rejoin: recovers a replica of a global table from the other regions.
 * Its archive lacks the last seconds, and the other regions have gone on since.  So the table is created empty, as a
 * member that joins anew, and ddb-relay fills it.  Only the definition comes from the archive.
 */
#ifndef ARCHIVE_RESTORE_REJOIN_H
#define ARCHIVE_RESTORE_REJOIN_H

#include "data/table.h"
#include "format/archive.h"

bool rejoin_is_wanted(struct bytes definition);   /* it was global, and was not about to leave */
bool rejoin_was_filling(struct bytes definition); /* then the archive has only a part of its items */
bool rejoin_was_removed(struct bytes definition); /* a peer had asked for its deletion */
bool rejoin_was_plain(struct bytes definition);

/* t: the archived table.  Both return 0, or an exit code after logging why. */
int rejoin_table(struct archive *a, const struct table *t);
/* Is this cluster the table's region, and do the other regions still count it as a member? */
int rejoin_check(const struct archive *a, const struct table *t);

#endif
