/*
 * compaction_cuts: where the output of a compaction ends one run and begins the next.
 * An L0 run should end where a subtree below it ends (overlap_tree.h): one that spans two subtrees joins them, and they
 * can no longer be compacted by themselves.
 */
#ifndef NODE_STORE_COMPACTION_CUTS_H
#define NODE_STORE_COMPACTION_CUTS_H

#include "store/overlap_tree.h"

struct compaction_cut {
	struct bytes key; /* a subtree begins here; borrowed from its run */
	bool always;
};

struct compaction_cuts {            /* all zero: the output is one run */
	struct compaction_cut *cut; /* owned; ascending */
	size_t n, passed;
	/* A run ends at any cut, at a new space, or anywhere, if it has so many bytes.  0: it does not. */
	uint64_t at_cut_bytes, at_space_bytes, anywhere_bytes;
};

/*
 * Sets c->cut to the beginnings of these subtrees, which are in key order.  Those cuts are always made that divide the
 * subtrees into about `parts` groups of equal weight.  With two subtrees and two parts there is at least one.
 */
void compaction_cuts_divide(struct compaction_cuts *c, const struct overlap_tree *t, const uint32_t *subtree, size_t n,
                            uint64_t parts);
/* Also always makes the nearest cuts around from <= key < until (n = 0: to the end). */
void compaction_cuts_isolate(struct compaction_cuts *c, struct bytes from, struct bytes until);

/* Call it with each key of the output, in order.  True: the run that has `bytes` so far ends before this key. */
bool compaction_cuts_before(struct compaction_cuts *c, struct bytes key, uint64_t bytes, bool new_space);
void compaction_cuts_fini(struct compaction_cuts *c);

#endif
