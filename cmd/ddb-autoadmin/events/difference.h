/*
 * difference: says how two versions of a record differ, as in "deletion protection on -> off; tag env added".
 * Policies and tags are named, but their contents are never shown.
 */
#ifndef AUTOADMIN_DIFFERENCE_H
#define AUTOADMIN_DIFFERENCE_H

#include "base/bytes.h"

enum difference_of {
	DIFFERENCE_OF_TABLE,  /* data/table.h */
	DIFFERENCE_OF_TARGET, /* data/scalable.h */
	DIFFERENCE_OF_ACCESS, /* access/access_record.h */
};

/* Both are items.  The caller frees the text.  NULL: they differ in nothing that a user sets. */
char *difference_describe(enum difference_of of, struct bytes old, struct bytes new);

#endif
