/*
 * export_ion: items as Amazon Ion text.
 * Source: Amazon DynamoDB Developer Guide, "DynamoDB table export output format"; the Ion specification.
 */
#ifndef ARCHIVE_EXPORT_EXPORT_ION_H
#define ARCHIVE_EXPORT_EXPORT_ION_H

#include "item/item.h"

void export_ion_item(struct buf *out, struct bytes item); /* a struct: {Id:103.,Title:"Book 103 Title"} */

#endif
