/*
 * object: the format of the archive's objects: a head, which is an item (item.h), and compressed data, under one
 * checksum.  See ddb-archive(5).
 * Does not: interpret heads or data.
 */
#ifndef ARCHIVE_FORMAT_OBJECT_H
#define ARCHIVE_FORMAT_OBJECT_H

#include "item/item_build.h"

#define OBJECT_SUM_BYTES 32
#define OBJECT_DATA_BYTES (16u << 20)     /* writers start a new object at this size */
#define OBJECT_DATA_BYTES_MAX (48u << 20) /* hard limit */

enum object_format {
	OBJECT_ZLIB,
	OBJECT_ZSTD, /* needs FORMAT_LEVEL_ARCHIVE */
};

/*
 * Append the encoded object to out.  head: a closed item.  Two writers make the same bytes only of an object without
 * data, which always has OBJECT_ZLIB.
 */
void object_make_as(enum object_format format, const struct item_build *head, struct bytes data, struct buf *out);
void object_wrap(enum object_format format, struct bytes head, struct bytes data, struct buf *out); /* a valid item */
void object_make(const struct item_build *head, struct bytes data, struct buf *out);                /* as OBJECT_ZLIB */
/*
 * Returns false if the object is damaged or of a later format.  *head points into raw.  data may be NULL to read only
 * the head.
 */
bool object_open(struct bytes raw, struct bytes *head, struct buf *data);
bool object_is_whole(struct bytes raw); /* checks only the checksum */
/*
 * Replace each byte of the head's strings that is not UTF-8 by "?", so that the object opens.  An object with a wrong
 * checksum is left alone.
 */
void object_sanitize_text(struct buf *raw);
/*
 * Find the head in the first OBJECT_PEEK_BYTES of an object, or in all of a shorter one.  This does not verify the
 * checksum.
 */
#define OBJECT_PEEK_BYTES 1024
bool object_peek(struct bytes begin, struct bytes *head);
struct bytes object_sum(struct bytes raw); /* the checksum of an object, OBJECT_SUM_BYTES */

void object_put_str(struct item_build *head, const char *name, const char *s); /* NULL: leave the attribute out */
struct bytes object_bytes(struct bytes head, const char *name); /* of an S or a B; empty if it is missing */

#endif
