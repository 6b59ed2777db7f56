/*
 * data_pool: several requests at once.  A client (client.h) blocks, so each request has a process of its own.
 * A pool of size 1 uses the caller's connection, and no other process.
 * Does not: order answers, look into them.
 */
#ifndef DDB_DATA_CORE_DATA_POOL_H
#define DDB_DATA_CORE_DATA_POOL_H

#include "client/client.h"

#define DATA_POOL_MAX 64

struct data_pool;

/* c is borrowed; o is what it was opened with.  NULL after logging why. */
struct data_pool *data_pool_new(struct client *c, const struct client_opts *o, unsigned n);
void data_pool_free(struct data_pool *p); /* kills the workers; p may be NULL */

/* Send a request through worker i, which must be idle; body is copied.  Returns 0, or -1 after logging why. */
int data_pool_submit(struct data_pool *p, unsigned i, const char *op, struct bytes body);

/*
 * Wait for an answer, at most wait_ms.  Returns the index of the process that has one, which is idle now, and the
 * answer in *a; -1 if there is none in time; -2 after logging why.  A pool of size 1 blocks for as long as the call
 * takes.
 */
int data_pool_wait(struct data_pool *p, uint64_t wait_ms, struct client_answer *a);

#endif
