/*
 * overlap_tree: how the runs of a store lie on one another.  Source: cmd/ddb-node/disk/lsm/DESIGN, Compaction.
 *
 * The runs are added from the oldest to the newest.  Each becomes the parent of the trees whose key ranges it overlaps.
 * So of two runs that overlap, the newer one is an ancestor of the older one; siblings are disjoint, with all that lies
 * below them; and L1 runs are leaves.  A tree is immutable.
 * Does not: read or write anything.
 */
#ifndef NODE_STORE_OVERLAP_TREE_H
#define NODE_STORE_OVERLAP_TREE_H

#include "base/bytes.h"

#define OVERLAP_NONE UINT32_MAX
#define OVERLAP_AGE_L1 0
#define OVERLAP_AGE_SNAPSHOT 1 /* of the L0 runs of a received snapshot: no run has an older version of their rows */

struct overlap_run {
	struct bytes low, high; /* low <= key <= high */
	uint64_t age;           /* two runs of one age have no key in common */
	uint64_t bytes;         /* its weight */
	uint64_t file_bytes;
};

struct overlap_node {
	struct overlap_run *run;      /* the caller's */
	uint64_t low_head, high_head; /* bytes_head of its keys */
	uint64_t age, bytes;          /* those of the run */
	/* Sums of its subtree.  The base is L1, and the leaves that are from a snapshot; the other runs count as L0. */
	uint64_t l0_bytes, base_bytes, file_bytes;
	uint64_t width;                  /* the weight of its leaves, which stands for the size of its key range */
	uint32_t parent, child, sibling; /* the first child and the next sibling, in key order */
	uint32_t first;                  /* the node of its subtree that has the lowest key */
	/* 0 for a leaf.  Runs of one height are disjoint, and a run is higher than the older ones that it overlaps. */
	uint32_t height;
	uint32_t above; /* of an L0 run: how many newer ages its ancestors have */
};

struct overlap_tree {              /* all zero: empty */
	struct overlap_node *node; /* by lowest key */
	uint32_t *l0;              /* the nodes that are not of L1, newest first; a parent comes before its children */
	uint32_t n, l0_n;
	uint32_t root;                        /* the first, if n > 0; the others are its siblings */
	uint32_t depth;                       /* the number of heights: a key is in the range of at most so many runs */
	uint64_t l0_bytes, base_bytes, width; /* of all runs */
};

struct overlap_change {
	struct overlap_run *const *gone, *const *added;
	size_t gone_n, added_n;
};

/* Makes t the tree of the runs of `of` after a change.  That takes one pass over the nodes, and a sort of L0. */
void overlap_tree_init(struct overlap_tree *t, const struct overlap_tree *of, const struct overlap_change *c);
void overlap_tree_fini(struct overlap_tree *t);

static inline bool overlap_is_base(const struct overlap_node *x)
{
	return x->age <= OVERLAP_AGE_SNAPSHOT && x->child == OVERLAP_NONE;
}

#endif
