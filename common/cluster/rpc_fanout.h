/*
 * rpc_fanout: one question to each of several processes of a cluster, at once.  Blocks until all have answered, or
 * nobody has for some time.
 * Does not: log who did not answer, try again.
 */
#ifndef COMMON_CLUSTER_RPC_FANOUT_H
#define COMMON_CLUSTER_RPC_FANOUT_H

#include "cluster/cluster.h"
#include "proto/msg.h"

struct rpc_fanout {
	char *name; /* the process's: "node-a"; owned */
	char *addr; /* owned */
	unsigned type;
	struct buf body; /* of the question, empty until the caller fills it */
	/* set by rpc_fanout_all and rpc_fanout_again: */
	bool answered;
	unsigned answer_type;
	struct buf answer;
};

/*
 * An array with a question for each process of the cluster file, in the order memds, nodes, autoadmin, archive, gac,
 * router.  Free it with rpc_fanout_free.
 */
struct rpc_fanout *rpc_fanout_everyone(const char *home, const struct cluster *c, unsigned type, size_t *n);
/* only these */
struct rpc_fanout *rpc_fanout_routers(const char *home, const struct cluster *c, unsigned type, size_t *n);
struct rpc_fanout *rpc_fanout_nodes(const char *home, const struct cluster *c, unsigned type, size_t *n);
/* Fills in asks, one for each autoadmin.  Most questions only the active one answers. */
void rpc_fanout_autoadmins(const char *home, const struct cluster *c, struct rpc_fanout *asks, const char *verb,
                           struct bytes body);
void rpc_fanout_free(struct rpc_fanout *asks, size_t n);
/* wait_ms: how long those that have not answered are waited for after the last one that has */
void rpc_fanout_all(const char *home, const struct cluster *c, struct rpc_fanout *asks, size_t n, unsigned wait_ms);

/*
 * For whoever asks again and again: connections stay open, up to RPC_FANOUT_KEEP of them.  If one has broken since the
 * last question, the process is dialled anew; it may get the question twice then.
 */
#define RPC_FANOUT_KEEP 64

struct rpc_fanout_pool;

/* keep: how many connections stay open */
struct rpc_fanout_pool *rpc_fanout_open(const char *home, const struct cluster *c, size_t keep);
/* as rpc_fanout_all */
void rpc_fanout_again(struct rpc_fanout_pool *a, struct rpc_fanout *asks, size_t n, unsigned wait_ms);
void rpc_fanout_close(struct rpc_fanout_pool *a); /* NULL is harmless */

#endif
