/*
 * verify_count: are all segments there?  Segments are numbered, so the heads of a few of them tell it, however many
 * there are.  Earlier versions did not number them.  Two processes that began to archive a table at once have numbered
 * their first segments each for itself; so there are more segments than numbers, and if one of these is missing, that
 * is not noticed here.
 */
#ifndef ARCHIVE_VERIFY_VERIFY_COUNT_H
#define ARCHIVE_VERIFY_VERIFY_COUNT_H

#include "verify/verify.h"

/*
 * The segments begin .. end - 1 of a partition should follow each other.  Calls missing with the slots that lie between
 * two that do not.  0, or an exit code after saying why.
 */
int verify_count(struct verify *c, const struct inventory *i, const struct inventory_group *g, size_t begin, size_t end,
                 void (*missing)(void *arg, uint64_t from, uint64_t to), void *arg);

#endif
