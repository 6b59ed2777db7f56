/*
 * rpc: blocking requests to the processes of a cluster, for programs without an event loop of their own.
 *
 * 	struct rpc *l = rpc_open(home, &cluster);
 * 	if (rpc_ask(l, addr, MSG_scan, buf_view(&request), &answer)) ...
 *
 * A process that is dead, or on another host and silent (net.h), costs about a second.  Further requests to it end at
 * once, until it is back.  One that stalls on this host is waited for if no other can answer in its place.
 * Connections are served only inside these functions, so a program that runs for long sleeps with rpc_rest.
 * Does not: know what messages mean, retry.
 */
#ifndef COMMON_CALLS_RPC_H
#define COMMON_CALLS_RPC_H

#include "base/wait.h"
#include "home/cluster.h"
#include "net/net.h"

#define RPC_MS 10000 /* the time limit for an answer */

struct rpc;

struct rpc *rpc_open(const char *home, const struct cluster *c);
const char *rpc_home(const struct rpc *l);
void rpc_close(struct rpc *l);

bool rpc_reaches(struct rpc *l, const char *addr); /* can a connection be made? */
/* The highest format level (proto/format_level.h) that both the peer and this program support; 0: it is unreachable. */
unsigned rpc_level(struct rpc *l, const char *addr);
/*
 * Send one request, and append its answer to *answer.  False: no answer came, and the request may have been carried out
 * or not.
 */
bool rpc_ask(struct rpc *l, const char *addr, unsigned type, struct bytes body, struct buf *answer);
/* The same to the ddb-gac that the routers use.  The request may be sent twice. */
bool rpc_ask_gac(struct rpc *l, const struct cluster *c, unsigned type, struct bytes body, struct buf *answer);

/*
 * Send a request without waiting for its answer.  done is called once, from rpc_wait or another call on l.  Its bytes
 * are valid during the call, and empty if no answer came.  The request outlasts a silence of the process, up to RPC_MS.
 */
void rpc_send(struct rpc *l, const char *addr, unsigned type, struct bytes body,
              void (*done)(void *arg, struct bytes answer), void *arg);
void rpc_wait(struct rpc *l, size_t most); /* wait until at most so many requests are outstanding */
void rpc_rest(struct rpc *l, uint64_t ms); /* sleep, but keep serving the connections */
bool rpc_rest_unless(struct rpc *l, struct signals *s, uint64_t ms); /* the same, as wait_sleep_unless */
bool rpc_retry(struct rpc *l, struct wait *w);                       /* the same, as wait_more */

#endif
