/*
 * vector_best: the best rows that a search has met, in order: by rank, the lowest first, and then by key.
 * Invariant: every row that was offered, and is neither here nor removed, comes after all that are here.
 */
#ifndef NODE_SERVICE_VECTOR_VECTOR_BEST_H
#define NODE_SERVICE_VECTOR_VECTOR_BEST_H

#include "base/bytes.h"

struct vector_hit {
	double rank;
	struct bytes key;  /* owned */
	struct bytes item; /* owned; empty until the caller sets it */
};

struct vector_best {
	struct vector_hit *v;
	size_t n, max;
	bool cut; /* it has been full, so it may have turned rows away */
};

void vector_best_init(struct vector_best *b, size_t max);
void vector_best_fini(struct vector_best *b);
bool vector_best_wants(const struct vector_best *b, double rank, struct bytes key);       /* would it take this row? */
struct vector_hit *vector_best_add(struct vector_best *b, double rank, struct bytes key); /* one that it wants */
void vector_best_remove(struct vector_best *b, size_t i);

#endif
