/*
 * legacy_copy: finds signs that a folder of format 1 is a faulty copy.  Without a manifest nothing tells which earlier
 * state is complete, so a recovery can only report them.
 * Functions return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_LEGACY_LEGACY_COPY_H
#define ARCHIVE_LEGACY_LEGACY_COPY_H

#include "legacy/legacy_objects.h"

struct legacy_copy {
	struct archive *a;
	bool ignores_intents;
	size_t rounds;   /* objects with the shared times; the original has one */
	bool is_suspect; /* a sign was found, and logged */
};

int legacy_copy_begin(struct legacy_copy *c); /* the caller has set the first two fields */
/* is_continuous: rounds should have archived the table. */
int legacy_copy_check(struct legacy_copy *c, uint64_t table, bool is_continuous);

#endif
