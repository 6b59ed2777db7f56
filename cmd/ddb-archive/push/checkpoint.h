/*
 * checkpoint: the ends of the chains of all followed tables in one object, CLUSTER/chains/TIME (ddb-archive(5)).
 * It saves a new process four requests for each partition.  It is a cache: it may be missing, or out of date.
 */
#ifndef ARCHIVE_PUSH_CHECKPOINT_H
#define ARCHIVE_PUSH_CHECKPOINT_H

#include "format/chain.h"

struct checkpoint {                                /* of one table */
	uint64_t table, version, published, floor; /* as in struct push */
	struct chain *chain;
	size_t chains;
};

void checkpoint_encode(struct buf *out, const struct checkpoint *k);
/* False: it is malformed.  The chains are `assumed`.  The caller frees out->chain in either case. */
bool checkpoint_decode(struct bytes raw, struct checkpoint *out);

/* These return 0, or an exit code after logging why.  all: encoded checkpoints, each preceded by its length. */
int checkpoint_put(struct archive *a, struct bytes all);
int checkpoint_get(struct archive *a, struct buf *all); /* a damaged object counts as none */
/* Clear c->assumed if the archive has no later segment or snapshot.  This takes one listing. */
int checkpoint_confirm(struct archive *a, struct chain *c);

#endif
