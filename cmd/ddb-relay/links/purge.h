/*
 * purge: finds the items of this region that a peer lacks, though they are below its horizon.  The peer has deleted
 * or lost them, so the pass stops at each until an operator has settled it.
 * Source: cmd/ddb-relay/DESIGN, A region that was put back.  Does not: write.
 */
#ifndef RELAY_LINKS_PURGE_H
#define RELAY_LINKS_PURGE_H

#include "links/pipeline.h"

struct purge {
	struct pipeline pipeline; /* its request lists a slice here, and then at the peer */
	struct buf ours;          /* the global_summed of the slice */
};

void purge_init(struct purge *p, const struct source *source); /* p must not move afterwards */
void purge_fini(struct purge *p);

void purge_begin(struct purge *p); /* abandons a pass that is under way */
bool purge_step(struct purge *p);  /* true: no such item is left */

#endif
