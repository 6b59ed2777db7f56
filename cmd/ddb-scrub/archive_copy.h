/* reference: the items of a partition as ddb-archive has them. */
#ifndef SCRUB_ARCHIVE_COPY_H
#define SCRUB_ARCHIVE_COPY_H

#include "replicas.h"

/*
 * Their sums as of the barrier of c, in out.  0; DDB_EXIT_WINDOW: the table is not archived.  Other codes have been
 * explained.
 */
int archive_copy_sum(struct replicas *c, struct digest_bucket out[DIGEST_BUCKETS]);
/* Every item of one bucket: its key and itself, in no order. */
int archive_copy_items(struct replicas *c, unsigned bucket,
                       void (*each)(void *arg, struct bytes key, struct bytes item), void *arg);

#endif
