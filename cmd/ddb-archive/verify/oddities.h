/*
 * oddities: objects of format 1 that contradict each other.  No row has their checksums, so an object from another
 * copy of the cluster looks intact by itself.  It is unknown which of them is wrong, and a restore may need neither.
 * So an oddity is reported, but costs no time and no backup.
 */
#ifndef ARCHIVE_VERIFY_ODDITIES_H
#define ARCHIVE_VERIFY_ODDITIES_H

#include "format/inventory.h"
#include "verify/faults.h"

/*
 * Call `each` with a sentence about each oddity of a loaded table, as far as the rows and the objects that f has read
 * show them.  Returns 0, or an exit code after logging why.
 */
int oddities_find(struct archive *a, const struct inventory *i, const struct faults *f,
                  void (*each)(void *arg, struct bytes text), void *arg);

#endif
