/*
 * counted: bytes with a reference count.  A group's log and its overlay share one copy of each entry.
 * Does not: work across threads.
 */
#ifndef REPLICA_COUNTED_H
#define REPLICA_COUNTED_H

#include "base/bytes.h"

struct counted {
	uint32_t refs, n;
	uint8_t bytes[];                         /* may change only while refs is 1 */
};

struct counted *counted_new(struct bytes v);             /* a copy of v, with one reference */
struct counted *counted_hold(struct counted *c);         /* returns c; NULL is harmless, as in: */
void counted_drop(struct counted *c);
struct bytes counted_view(const struct counted *c);

#endif
