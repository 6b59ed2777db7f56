/*
 * resolve: proves that archived transactions are whole, and deletes or shortens their intents (format/intent.h).
 * It asks the leaders only if there are intents, and has them append nothing.  A leader that does not answer proves
 * nothing, which is no error.  Each function returns 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_PUSH_RESOLVE_H
#define ARCHIVE_PUSH_RESOLVE_H

#include "push/push.h"

struct resolve_table {
	uint64_t id;
	struct push *p; /* after push_begin; NULL: the table cannot be read now */
};

int resolve_within(struct archive *a, struct push *p); /* for restores of this table alone */
/* Also across tables.  `followed` has all that are archived continuously.  *found, unless NULL: there were intents. */
int resolve_across(struct archive *a, const struct resolve_table *followed, size_t n, bool *found);

#endif
