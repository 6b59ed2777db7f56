/*
 * rpc: requests to the processes of a cluster, for a program that does one thing after the other.
 *
 *	struct rpc *l = rpc_open(home, &cluster);
 *	if (rpc_ask(l, addr, MSG_scan, buf_view(&question), &answer)) ...
 *
 * Does not: know what messages mean, try again.
 */
#ifndef COMMON_CLUSTER_RPC_H
#define COMMON_CLUSTER_RPC_H

#include "base/wait.h"
#include "cluster/cluster.h"
#include "net/net.h"

#define RPC_MS 10000 /* an answer that takes longer is not waited for */

struct rpc;

struct rpc *rpc_open(const char *home, const struct cluster *c);
void rpc_close(struct rpc *l);

bool rpc_reaches(struct rpc *l, const char *addr); /* somebody answers there within a second */
/* The same for any instance of a program, such as "memds".  Logs if the cluster file lists none. */
bool rpc_reaches_any(struct rpc *l, const struct cluster_addrs *a, const char *program);
/* the level that they can do (level.h), as far as this program knows; 0: nobody answers */
unsigned rpc_level(struct rpc *l, const char *addr);
/*
 * One request; its answer is appended to *answer.  False: there is none, and the request may have been carried out or
 * not.
 */
bool rpc_ask(struct rpc *l, const char *addr, unsigned type, struct bytes body, struct buf *answer);

/*
 * Several at once: done is called from rpc_wait, once for each; body is valid during the call, and empty if there is no
 * answer.
 */
void rpc_send(struct rpc *l, const char *addr, unsigned type, struct bytes body,
              void (*done)(void *arg, struct bytes answer), void *arg);
void rpc_wait(struct rpc *l, size_t most); /* until no more than so many are without an answer */
void rpc_rest(struct rpc *l, uint64_t ms); /* do nothing else for so long */
/* As wait_more, but connections are served during the pause.  Signals are looked for at its end. */
bool rpc_retry(struct rpc *l, struct wait *w);

#endif
