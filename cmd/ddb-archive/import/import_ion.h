/*
 * import_ion: items from Amazon Ion text, as exports have them: $ion_1_0 {Item:{Id:103.,Title:"Book 103 Title"}}
 * Source: Amazon DynamoDB Developer Guide, "Amazon S3 import formats for DynamoDB"; the Ion specification, "Text
 * encoding".  Items may stand on one line or on several, and in a list.  What has no type in DynamoDB is refused:
 * timestamps, clobs, symbols, nan.  Behind a mistake, reading goes on where the item's brackets close, or at a line
 * that begins with an item and cannot be part of this one.  Strings and comments are passed over as a whole, so their
 * lines never become items.
 * Does not: read files, know Ion's binary form.
 */
#ifndef ARCHIVE_IMPORT_IMPORT_ION_H
#define ARCHIVE_IMPORT_IMPORT_ION_H

#include "item/item_build.h"

#define IMPORT_ION_ANNOTATIONS_MAX 32 /* of one value */

enum import_ion_result {
	IMPORT_ION_ITEM,
	IMPORT_ION_BAD,  /* see error */
	IMPORT_ION_MORE, /* the item may go on behind text; what is in front of it may be skipped */
	IMPORT_ION_END,  /* there is nothing but blanks and comments */
};

struct import_ion {
	size_t length;     /* bytes of text that were used, or are to be skipped */
	size_t from;       /* where the item begins */
	const char *error; /* after BAD, and at which byte */
	size_t error_at;
	struct buf scratch;
};

/* The first item of text, into b.  whole: text goes to the end of the input. */
enum import_ion_result import_ion_read(struct import_ion *x, struct bytes text, bool whole, struct item_build *b);
void import_ion_fini(struct import_ion *x);

#endif
