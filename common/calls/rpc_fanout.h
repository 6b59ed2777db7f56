/*
 * rpc_fanout: sends one request to each of several processes of a cluster, in parallel.  Blocks until all have
 * answered, or until no answer has come for some time.
 * Does not: log who did not answer, retry.
 */
#ifndef COMMON_CALLS_RPC_FANOUT_H
#define COMMON_CALLS_RPC_FANOUT_H

#include "home/cluster.h"
#include "proto/admin.h"
#include "proto/process_state.h"
#include "proto/result.h"

struct rpc_fanout {
	char *name;       /* of the process, such as "node-a"; owned */
	const char *kind; /* of the process: "memds", "router" and so on; set by the functions that return an array */
	const struct cluster_node *node; /* in the cluster, if the process is a node; else NULL */
	char *addr;                      /* owned */
	unsigned type;
	struct buf body; /* of the request; empty until the caller fills it */
	/* set by rpc_fanout_all and rpc_fanout_again: */
	bool answered;
	bool foreign; /* it has not answered, because its certificate is of another cluster */
	unsigned answer_type;
	struct buf answer;
};

/*
 * An array with a request for each process of the cluster file, in the order memds, nodes, autoadmin, archive, gac,
 * relay, hostd, router.  Free it with rpc_fanout_free.
 */
struct rpc_fanout *rpc_fanout_everyone(const char *home, const struct cluster *c, unsigned type, size_t *n);
/* The same for one kind of process. */
struct rpc_fanout *rpc_fanout_routers(const char *home, const struct cluster *c, unsigned type, size_t *n);
struct rpc_fanout *rpc_fanout_nodes(const char *home, const struct cluster *c, unsigned type, size_t *n);
/* Set asks to one request for each autoadmin, for a caller that polls all at once.  Others use rpc_admin.h. */
void rpc_fanout_autoadmins(const char *home, const struct cluster *c, struct rpc_fanout *asks,
                           struct admin_request request);
/*
 * The result of the active autoadmin among the answers to these requests, and its answer in *out, which points into
 * asks.  RESULT_UNAVAILABLE if only standbys have answered, or nobody; *out is then undefined.
 */
enum result rpc_fanout_active(const struct rpc_fanout *asks, size_t n, enum admin_verb verb,
                              struct msg_admin_done *out);
bool rpc_fanout_state(const struct rpc_fanout *ask, struct msg_process_state *out); /* as process_state_get */
void rpc_fanout_free(struct rpc_fanout *asks, size_t n);
/* wait_ms: how long to wait for the rest after the latest answer */
void rpc_fanout_all(const char *home, const struct cluster *c, struct rpc_fanout *asks, size_t n, unsigned wait_ms);

/*
 * A pool for callers that poll: up to RPC_FANOUT_KEEP connections stay open.  If a kept connection has broken, the
 * process is dialled again, and may get the request twice.  A process that hangs is waited for only the first time.
 */
#define RPC_FANOUT_KEEP 64

struct rpc_fanout_pool;

/* keep: how many connections stay open */
struct rpc_fanout_pool *rpc_fanout_open(const char *home, const struct cluster *c, size_t keep);
/* Whenever no answer has come for another every_ms, the pool calls enough, and stops waiting if that is true. */
void rpc_fanout_cut_short(struct rpc_fanout_pool *a, unsigned every_ms, bool (*enough)(void *arg), void *arg);
/* as rpc_fanout_all */
void rpc_fanout_again(struct rpc_fanout_pool *a, struct rpc_fanout *asks, size_t n, unsigned wait_ms);
void rpc_fanout_close(struct rpc_fanout_pool *a); /* NULL is harmless */

#endif
