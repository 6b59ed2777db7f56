/*
 * pool: several requests at once.  A client (client.h) blocks, so each request has a process of its own.
 * A pool of size 1 uses the caller's connection, and no other process.
 * Does not: order answers, look into them.
 */
#ifndef DDB_DATA_CORE_POOL_H
#define DDB_DATA_CORE_POOL_H

#include "client/client.h"

#define POOL_MAX 64

struct pool;

/* c is borrowed; o is what it was opened with.  NULL after logging why. */
struct pool *pool_new(struct client *c, const struct client_opts *o, unsigned n);
void pool_free(struct pool *p); /* kills the workers; p may be NULL */

/* Send a request through worker i, which must be idle; body is copied.  Returns 0, or -1 after logging why. */
int pool_submit(struct pool *p, unsigned i, const char *op, struct bytes body);

/*
 * Wait for an answer, at most wait_ms.  Returns the index of the process that has one, which is idle now, and the
 * answer in *a; -1 if there is none in time; -2 after logging why.  A pool of size 1 blocks for as long as the call
 * takes.
 */
int pool_wait(struct pool *p, uint64_t wait_ms, struct client_answer *a);

#endif
