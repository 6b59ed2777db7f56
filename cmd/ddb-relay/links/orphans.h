/*
 * orphans: finds the items of this region that a peer lacks, though they are below its horizon.  The peer has deleted
 * or lost them, so the pass stops at each until an operator has settled it.
 * Source: cmd/ddb-relay/DESIGN, A region that was put back.  Does not: write.
 */
#ifndef RELAY_LINKS_ORPHANS_H
#define RELAY_LINKS_ORPHANS_H

#include "links/pipeline.h"

struct orphans {
	struct pipeline pipeline; /* its request lists a slice here, and then at the peer */
	struct buf ours;          /* the global_summed of the slice */
};

void orphans_init(struct orphans *o, const struct source *source); /* o must not move afterwards */
void orphans_fini(struct orphans *o);

void orphans_begin(struct orphans *o); /* abandons a pass that is under way */
bool orphans_step(struct orphans *o);  /* true: no such item is left */

#endif
