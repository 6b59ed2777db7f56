/* reference: the items of a partition as ddb-archive has them. */
#ifndef SCRUB_REFERENCE_H
#define SCRUB_REFERENCE_H

#include "copies.h"

/*
 * Their sums as of the barrier of c, in out.  0; DDB_EXIT_WINDOW: the table is not archived.  Other codes have been
 * explained.
 */
int reference_sum(struct copies *c, struct digest_bucket out[DIGEST_BUCKETS]);
/* Every item of one bucket: its key and itself, in no order. */
int reference_items(struct copies *c, unsigned bucket, void (*each)(void *arg, struct bytes key, struct bytes item),
                    void *arg);

#endif
