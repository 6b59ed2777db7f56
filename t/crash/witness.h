/* witness: plays a peer that remembers the node's marks, and shows it the last one after a power cut. */
#ifndef CRASH_WITNESS_H
#define CRASH_WITNESS_H

#include "rig.h"

struct witness {
	struct witness_mark {
		size_t moment;
		struct bytes mark; /* owned */
	} *v;
	size_t n;
	uint64_t shown;
};

void witness_hear(struct witness *w, struct bytes marks, size_t moment); /* the node has sent this message */
/* Shows the node the last mark that it told up to that moment.  False: it takes itself for an older copy. */
bool witness_check(struct witness *w, struct rig *h, size_t moment);
void witness_adopt(struct witness *w, size_t moment); /* the node goes on from that moment; moments begin anew */
void witness_fini(struct witness *w);

#endif
