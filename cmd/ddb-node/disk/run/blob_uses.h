/*
 * blob_uses: a set of blob files, with a number of bytes for each: as a rule, the size of the rows that a run has
 * there.
 */
#ifndef NODE_DISK_RUN_BLOB_USES_H
#define NODE_DISK_RUN_BLOB_USES_H

#include "base/bytes.h"

struct blob_use {
	uint64_t file, bytes;
};

struct blob_uses {          /* all zero: empty */
	struct blob_use *v; /* by file */
	size_t n;
	uint64_t bytes; /* of all files */
};

void blob_uses_fini(struct blob_uses *u);
void blob_uses_add(struct blob_uses *u, uint64_t file, uint64_t bytes); /* bytes > 0 */
uint64_t blob_uses_of(const struct blob_uses *u, uint64_t file);        /* its bytes; 0: it is not in the set */

/* As the manifest stores them (ddb-store(5)).  out must be empty.  False: malformed; out is still to be finished. */
void blob_uses_put(struct buf *out, const struct blob_uses *u);
bool blob_uses_get(struct bytes raw, struct blob_uses *out);

#endif
