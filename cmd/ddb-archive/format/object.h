/*
 * object: what an archive stores: a head, which is an item (item.h), and data, compressed, under one checksum.
 * Format: ddb-archive(5).
 * Does not: know what heads and data say.
 */
#ifndef ARCHIVE_FORMAT_OBJECT_H
#define ARCHIVE_FORMAT_OBJECT_H

#include "item/item_build.h"

#define OBJECT_SUM_BYTES 32
#define OBJECT_DATA_BYTES (16u << 20)     /* writers begin another object then */
#define OBJECT_DATA_BYTES_MAX (48u << 20) /* and no object has more */

/* head: whole and closed.  Appends the object to out. */
void object_make(const struct item_build *head, struct bytes data, struct buf *out);
/* False: it is damaged, or of a later version.  head points into raw; data may be NULL, if only the head is wanted. */
bool object_open(struct bytes raw, struct bytes *head, struct buf *data);
bool object_is_whole(struct bytes raw); /* its checksum holds, whatever its head says */
/*
 * Put "?" for each byte of the head's strings that is not UTF-8, so that the object in raw opens.  One that is not
 * whole stays as it is.
 */
void object_sanitize_text(struct buf *raw);
/*
 * The head of the object that begins with these bytes, OBJECT_PEEK_BYTES or all that it has.  Nothing says whether it
 * is damaged.
 */
#define OBJECT_PEEK_BYTES 1024
bool object_peek(struct bytes begin, struct bytes *head);
struct bytes object_sum(struct bytes raw); /* the checksum of an object, OBJECT_SUM_BYTES */

void object_put_u64(struct item_build *head, const char *name, uint64_t v);
void object_put_str(struct item_build *head, const char *name, const char *s); /* NULL: leave the attribute out */
uint64_t object_u64(struct bytes head, const char *name);                      /* 0 if it is not there */
struct bytes object_bytes(struct bytes head, const char *name); /* of an S or a B; empty if it is not there */

#endif
