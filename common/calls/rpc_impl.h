/*
 * rpc_impl: the loop and the connections of a struct rpc, on which rpc_admin_call, rpc_fanout and locate build.
 */
#ifndef COMMON_CALLS_RPC_IMPL_H
#define COMMON_CALLS_RPC_IMPL_H

#include <uthash.h>

#include "home/admission.h"
#include "calls/rpc.h"
#include "net/net_timer.h"

/* One process, or a service with all its instances. */
struct rpc_peer {
	struct net_timer give_up; /* must be the first field; set while it is silent and has `writes` */
	UT_hash_handle hh;        /* of a process */
	struct rpc *rpc;
	struct cluster_addrs addrs; /* absolute, in the order in which they are tried */
	enum net_role role;         /* of a service; else 0 */
	struct net_peer *net;       /* NULL: no address can be used */
	uint64_t down_ms;           /* since when it is awaited, in the time for which the loop has run */
	uint64_t pauses;            /* rpc.pauses when it was last awaited */
	uint64_t changes;           /* how often it has come up or gone down */
	size_t open, writes;        /* requests without an answer; those of them that are RPC_WRITE */
	enum { RPC_UNPLACED, RPC_HERE, RPC_AWAY } place;
	/* of rpc_fanout: */
	size_t users;
	bool kept, missed; /* missed: it did not answer, and has not been up since */
};

struct rpc {
	char *home;
	uv_loop_t loop;
	uv_timer_t alarm; /* ends a turn of the loop */
	struct admission admission;
	struct net *net;
	struct rpc_peer *peers;                 /* uthash by address */
	struct rpc_peer *services[NET_GAC + 1]; /* by role; NULL: not dialled yet */
	size_t open;                            /* requests without an answer */
	bool running;                           /* the loop is on the stack */
	uint64_t seen_ms, idle_ms;              /* when the clock was last read; the sum of the loop's pauses */
	uint64_t pauses;                        /* how many were so long that what is known of down peers is stale */
};

/* When a request to a silent peer ends as NET_LOST. */
enum rpc_kind {
	RPC_PATIENT, /* at its deadline, or as net.h says for a peer that has another way */
	RPC_WRITE,   /* after NET_GIVE_UP_MS, when another replica leads */
	RPC_READ,    /* at once */
};

struct rpc_request {
	unsigned type;
	struct bytes body;
	enum rpc_kind kind;
	bool only_if_running; /* a peer that refuses connections gets no time to start */
	bool has_others;      /* processes outside the peer can answer in its place */
	uint64_t answer_ms;   /* 0: RPC_MS */
};

/* Dialled at the first call. */
struct rpc_peer *rpc_peer(struct rpc *l, const char *addr);
/*
 * The memds, autoadmin or gac of the cluster: this host's own first, but gac in the order of the file.  A cluster file
 * that lists hosts is taken as it is now.  Valid until the next call for this role.
 */
struct rpc_peer *rpc_service(struct rpc *l, const struct cluster *c, enum net_role role);
void rpc_redial(struct rpc_peer *p); /* outstanding requests end in the next turn */
void rpc_forget(struct rpc_peer *p); /* of a process without outstanding requests */

bool rpc_is_up(const struct rpc_peer *p);
bool rpc_await(struct rpc_peer *p, const struct rpc_request *q); /* wait until it is up, if that is worth it for q */
void rpc_turn(struct rpc *l, uint64_t ms); /* run the loop until something happens, for at most so long */

/* Send q if p is up.  done is called once, with NET_UNSENT possibly from inside this call. */
void rpc_start(struct rpc_peer *p, const struct rpc_request *q,
               void (*done)(void *arg, enum net_outcome outcome, unsigned type, struct bytes body), void *arg);
/* rpc_await and rpc_start, with done as for rpc_send. */
void rpc_post(struct rpc_peer *p, const struct rpc_request *q, void (*done)(void *arg, struct bytes answer), void *arg);
/*
 * The same, but it waits for the answer, and appends that to *answer.
 *   judge  NULL, or called with the answer while net_elsewhere and net_doubt apply to its sender; empty: it is lost
 */
enum net_outcome rpc_exchange(struct rpc_peer *p, const struct rpc_request *q, struct buf *answer,
                              void (*judge)(struct net_peer *from, const struct rpc_request *q, struct bytes answer));

#endif
