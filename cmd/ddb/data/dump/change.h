/*
 * change: what a record of DynamoDB Streams, as `ddb tail` prints it, does to a copy of the table.
 * Does not: send anything.
 */
#ifndef DDB_DATA_DUMP_CHANGE_H
#define DDB_DATA_DUMP_CHANGE_H

#include "item/item_build.h"

#define CHANGE_MESSAGE_MAX 600

/*
 * Read a record into b: the new item, or, if *gone, the key of a deleted item.  False with a message: it is not a
 * stream record, or has no new image.
 */
bool change_read(struct bytes record, struct item_build *b, bool *gone, char message[CHANGE_MESSAGE_MAX]);

#endif
