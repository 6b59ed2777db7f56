/* archive_copy: the items of a partition as the archive has them, read by ddb-archive. */
#ifndef SCRUB_ARCHIVE_COPY_H
#define SCRUB_ARCHIVE_COPY_H

#include "replicas.h"

/*
 * Puts their digests as of the barrier of c into out.  Returns 0; DDB_EXIT_WINDOW: the table is not archived; or
 * another exit code after logging why.
 */
int archive_copy_sum(struct replicas *c, struct digest_bucket out[DIGEST_BUCKETS]);
/* Calls each with every item of one hash bucket, in no particular order. */
int archive_copy_items(struct replicas *c, unsigned bucket,
                       void (*each)(void *arg, struct bytes key, struct bytes item), void *arg);

#endif
