/*
 * verify_count: finds missing segments by a binary search over their sequence numbers, so it reads only a few heads.
 * Earlier versions did not number segments.  Two processes that start archiving a table at once number their first
 * segments independently.  There are then more segments than numbers, and the loss of one of those goes unnoticed here.
 */
#ifndef ARCHIVE_VERIFY_VERIFY_COUNT_H
#define ARCHIVE_VERIFY_VERIFY_COUNT_H

#include "verify/verify.h"

/*
 * The plain segments begin .. end - 1 of a partition should be consecutive.  Calls missing for each range of slots
 * that is absent between two of them.  Returns 0, or an exit code after logging why.
 */
int verify_count(struct verify *c, const struct inventory *i, const struct inventory_group *g, size_t begin, size_t end,
                 void (*missing)(void *arg, uint64_t from, uint64_t to), void *arg);

#endif
