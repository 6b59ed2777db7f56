/*
 * locate: finds a table's definition and partitions, and sends blocking requests to a partition's leader.
 * If the leader has changed or is silent, the request goes on to the other replicas, first to the one that a refusal
 * names.
 * Does not: log why a request failed; the caller does.
 */
#ifndef COMMON_CALLS_LOCATE_H
#define COMMON_CALLS_LOCATE_H

#include "calls/rpc.h"
#include "data/table.h"
#include "proto/paxos.h"
#include "proto/result.h"

struct location_part {
	uint64_t group;
	struct bytes low, high;        /* owned, as the addresses are */
	char *replica[PX_MEMBERS_MAX]; /* in the order in which they are asked */
	uint32_t id[PX_MEMBERS_MAX];   /* their incarnations; 0: unknown */
	size_t replicas;
};

struct location {
	struct table table;
	struct location_part *part; /* ascending */
	size_t parts;
};

/* Does any memds answer?  On several hosts one may be down. */
bool locate_is_reached(struct rpc *l, const struct cluster *c);
/*
 * Is it useless to wait for the cluster?  That is so if no supervisor runs this home, and no memds or autoadmin answers
 * on any host.  A cluster that is starting has a supervisor.
 */
bool locate_is_stopped(struct rpc *l, const struct cluster *c, const char *home);
/* RESULT_OK, RESULT_NO_TABLE, or RESULT_UNAVAILABLE if no memds with a complete map answers. */
enum result locate_table(struct rpc *l, const struct cluster *c, const char *name, struct location *out);
const char *locate_why_missing(const struct cluster *c); /* RESULT_NO_TABLE in words, for an operator */
void locate_fini(struct location *p);

/*
 * Send a request to the leader of a partition, and retry temporary refusals for up to 30 s.  Returns the result with
 * which every answer of a node begins.  RESULT_UNAVAILABLE: no answer came.  RESULT_NO_GROUP: a split has moved the key
 * to another partition.  *answer is replaced.
 * The request is repeated after a lost answer, so it must be idempotent.  A MSG_write to a silent replica is given up
 * after NET_GIVE_UP_MS, any other request at once.
 */
enum result locate_ask(struct rpc *l, struct location_part *p, unsigned type, struct bytes body, struct buf *answer);
/* As rpc_ask and rpc_send, to replica i.  If it is silent, the request is given up as by locate_ask. */
bool locate_ask_replica(struct rpc *l, const struct location_part *p, size_t i, unsigned type, struct bytes body,
                        struct buf *answer);
void locate_send(struct rpc *l, const struct location_part *p, size_t i, unsigned type, struct bytes body,
                 void (*done)(void *arg, struct bytes answer), void *arg);

struct location_part *locate_key(const struct location *p, struct bytes key); /* the partition that has this key */

#endif
