/*
 * holes: the ranges of keys in which damage may have taken rows.  Source: cmd/ddb-node/replica/repair/DESIGN.
 * A set is shared by reference, and a change leaves the other holders their version.  NULL is the empty set.
 * Does not: work across threads.
 */
#ifndef NODE_STORE_HOLES_H
#define NODE_STORE_HOLES_H

#include "base/bytes.h"

struct hole { /* from <= key < until; until.n = 0: to the end.  Zeroed, it has all keys */
	struct bytes from, until;
};

struct holes {
	unsigned refs;
	struct hole *v; /* ascending; no two touch */
	size_t n;
};

bool holes_intersect(struct hole *a, struct hole b); /* narrows a to what b has, too.  False: that is nothing */

struct holes *holes_hold(const struct holes *h); /* returns h */
void holes_drop(struct holes *h);
void holes_add(struct holes **h, struct hole range); /* both copy the keys, which may be those of *h */
void holes_remove(struct holes **h, struct hole range);
void holes_subtract(struct holes **h, const struct holes *these);
bool holes_exceed(const struct holes *h, const struct holes *these); /* does h have a key that is in none of these? */

const struct hole *holes_next(const struct holes *h, struct bytes key); /* the first that ends after key, or NULL */
bool holes_have(const struct holes *h, struct bytes key);
/* The first hole on the way of a cursor with the arguments of store_ops.seek, or NULL. */
const struct hole *holes_ahead(const struct holes *h, struct bytes from, struct bytes until, bool reverse);
bool holes_reached(const struct hole *ahead, struct bytes key, bool reverse); /* by that cursor, when it is at key */

#endif
