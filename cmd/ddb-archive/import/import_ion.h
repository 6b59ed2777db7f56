/*
 * import_ion: parses items from Amazon Ion text, as exports write them: $ion_1_0 {Item:{Id:103.,Title:"Book 103"}}
 * Source: Amazon DynamoDB Developer Guide, "Amazon S3 import formats for DynamoDB"; the Ion specification, "Text
 * encoding".
 * An item may span several lines, and items may be in a list.  Values without a DynamoDB type are rejected: timestamps,
 * clobs, symbols and nan.  After an error, parsing resumes where the item's brackets close, or at a line that begins an
 * item and cannot belong to this one.  Strings and comments are skipped as a whole, so their lines never become items.
 * Does not: read files, parse binary Ion.
 */
#ifndef ARCHIVE_IMPORT_IMPORT_ION_H
#define ARCHIVE_IMPORT_IMPORT_ION_H

#include "import/import_condition.h"

#define IMPORT_ION_ANNOTATIONS_MAX 32 /* of one value */

enum import_ion_result {
	IMPORT_ION_ITEM,
	IMPORT_ION_BAD,  /* see error */
	IMPORT_ION_MORE, /* the item may continue after text; the bytes before it may be skipped */
	IMPORT_ION_END,  /* only blanks and comments are left */
};

struct import_ion {
	struct import_condition *condition; /* the caller's; NULL: a record has only its Item */
	size_t length;                      /* bytes of text that were used, or are to be skipped */
	size_t from;                        /* where the item begins */
	const char *error;                  /* after BAD, and at which byte */
	size_t error_at;
	struct buf scratch;
};

/* Parse the first item of text into b.  whole: text reaches to the end of the input. */
enum import_ion_result import_ion_read(struct import_ion *x, struct bytes text, bool whole, struct item_build *b);
void import_ion_fini(struct import_ion *x);

#endif
