/*
 * refbuf: bytes with a reference count.  A group's log and its overlay share one copy of each entry.
 * Does not: work across threads.
 */
#ifndef NODE_REPLICA_ROWS_REFBUF_H
#define NODE_REPLICA_ROWS_REFBUF_H

#include "base/bytes.h"

struct refbuf {
	uint32_t refs, n;
	uint8_t bytes[]; /* may change only while refs is 1 */
};

struct refbuf *refbuf_new(struct bytes v);    /* a copy of v, with one reference */
struct refbuf *refbuf_hold(struct refbuf *c); /* returns c.  Both accept NULL */
void refbuf_drop(struct refbuf *c);
struct bytes refbuf_view(const struct refbuf *c);

#endif
