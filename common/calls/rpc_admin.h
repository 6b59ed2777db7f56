/*
 * rpc_admin: send a request to the active autoadmin, blocking or from an event loop.
 * A cluster may have several autoadmins, and only the one that holds the lease is active.  The others are standbys: a
 * request that reaches one goes on to the next.  proto/admin.h makes the requests.
 * Does not: log why a request failed, except that the cluster file lists no autoadmin.
 */
#ifndef COMMON_CALLS_RPC_ADMIN_H
#define COMMON_CALLS_RPC_ADMIN_H

#include "calls/rpc.h"
#include "proto/admin.h"
#include "proto/result.h"

#define RPC_ADMIN_PATIENCE_MS 30000

/* --- blocking */

struct rpc_admin {
	struct admin_request request;
	uint64_t patience_ms;   /* how long to look for an active autoadmin; with 0, each one is tried once */
	uint64_t answer_ms;     /* how long to wait for one answer; 0: RPC_MS */
	bool retry_unavailable; /* repeat the request also while the active autoadmin answers RESULT_UNAVAILABLE */
	bool only_if_running;   /* if all autoadmins refuse connections, they get no time to start */
	bool once;              /* it must not be carried out twice: after a lost answer the result is RESULT_UNKNOWN */
};

/*
 * Returns the result of the active autoadmin.  Without `once` the request is repeated after a lost answer, so it must
 * be idempotent: a read, or a change that names a token, a version or the state that it wants.  A read is given up as
 * soon as its autoadmin is silent, a change only after NET_GIVE_UP_MS.
 * When the patience is over, the result is that of the last answer, or RESULT_UNAVAILABLE if none came.  A standby's
 * RESULT_NOT_READY does not replace an answer that gives a reason.
 * *out is always set.  It points into *answer, which is replaced.
 */
enum result rpc_admin_call(struct rpc *l, const struct cluster *c, const struct rpc_admin *q, struct buf *answer,
                           struct msg_admin_done *out);

/* rpc_admin_call for a caller that needs only the result. */
enum result rpc_admin_tell(struct rpc *l, const struct cluster *c, const struct rpc_admin *q);
/* rpc_admin_call with RPC_ADMIN_PATIENCE_MS and retry_unavailable. */
enum result rpc_admin_ask(struct rpc *l, const struct cluster *c, struct admin_request request, struct buf *answer,
                          struct msg_admin_done *out);

bool rpc_admin_is_reached(struct rpc *l, const struct cluster *c); /* does any autoadmin answer, active or not? */

/*
 * Decode the body of an admin_done that answers verb.  False: it is malformed.  A standby answers "status" with
 * RESULT_OK and a report that says so; here that becomes RESULT_NOT_READY, as with every other verb.
 */
bool rpc_admin_decode(enum admin_verb verb, struct bytes body, struct msg_admin_done *out);

/* --- from an event loop */

struct rpc_admin_async {
	struct net_peer *peer; /* from daemon_dial, with the addresses of all autoadmins; or ddb-archive's agent */
	struct admin_request request; /* copied */
	uint64_t deadline_ms;         /* for the answer, as clock_ms() */
	/*
	 * Until retry_until_ms the request is repeated if it is a read, or was certainly not carried out.  0: one
	 * attempt, no loop.
	 */
	uint64_t retry_until_ms;
	uv_loop_t *loop;
};

/*
 * done is called exactly once; from inside this call if the peer is down and there is no time to retry.  m is the
 * answer of the active autoadmin, valid during the call.  If m is NULL, result says why:
 *	RESULT_UNAVAILABLE   the last attempt reached no autoadmin, or the answer to a read was lost
 *	RESULT_NOT_READY     the last attempt reached a standby, which did nothing
 *	RESULT_UNKNOWN       the answer was lost, so the request may have been carried out
 *	RESULT_INTERNAL      the answer is malformed
 * After the answer of a standby, the peer turns to its next instance.
 */
void rpc_admin_send(const struct rpc_admin_async *q,
                    void (*done)(void *arg, enum result result, const struct msg_admin_done *m), void *arg);

#endif
