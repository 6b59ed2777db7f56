/* units: the list of what there is to verify.  A unit is a partition, or the files of one node. */
#ifndef SCRUB_UNITS_H
#define SCRUB_UNITS_H

#include "scrub.h"

struct unit {
	struct state_part is; /* time: when it was last verified; its keys and node point into this list's memory */
	char *table;          /* name; NULL: a node's files */
	uint64_t group;
	bool skipped; /* it is known that this run cannot verify it */
};

struct units {
	struct unit *v; /* least recently verified first */
	size_t n;
};

/* Those that s->level verifies.  0, or an exit code after saying why. */
int units_find(struct scrub *s, struct units *out);
void units_fini(struct units *u);

#endif
