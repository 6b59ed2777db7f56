/*
 * conns: the calls of the core to processes of its own region: autoadmin, memds, nodes and ddb-archive.
 *
 * A node is dialled when it is first needed, and hung up on when it has been unused for CONNS_UNUSED_MS.  Calls wait
 * for a connection that is being made, but only during the first CONNS_WAIT_MS that it is down: after that the core
 * should learn at once that it must ask another replica.  A process that lets a call time out, and answers no other
 * meanwhile, counts as hung, and is dialled again.  After the answer of a standby, the next call goes to another
 * address.
 */
#ifndef RELAY_CONNS_H
#define RELAY_CONNS_H

#include "calls/env.h"
#include "daemon/daemon.h"
#include "outcome.h"

#define CONNS_WAIT_MS 500
#define CONNS_UNUSED_MS 60000

struct conns;

struct conns *conns_new(const struct daemon *d, struct outcome_sink sink); /* NULL after logging why */
void conns_free(struct conns *c); /* after net_free.  Calls that still wait get no outcome */
void conns_call(struct conns *c, const struct env_call *call, uint64_t now_ms);
/* Send or fail the calls that wait, and drop unused connections.  Call it when the time of conns_due has come. */
void conns_tick(struct conns *c, uint64_t now_ms);
uint64_t conns_due(const struct conns *c, uint64_t now_ms);
size_t conns_nodes(const struct conns *c); /* how many are dialled */

#endif
