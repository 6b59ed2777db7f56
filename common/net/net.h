/*
 * net: framed connections between the processes of a cluster, on a libuv loop.  Format: ddb-protocol(5).
 * The first frames are hello, and welcome or refuse: cluster id and protocol version must match.
 * Callers write and get all bodies in MSG_VERSION.  Those of an earlier peer are translated here (proto/msg_compat.h).
 * The addresses are:
 *   unix:path       the peer's uid must be ours (SO_PEERCRED)
 *   tcp:host:port   only loopback
 *   tls:host:port   both sides show certificates (tls/cert.h), which must permit the roles that they claim.  A new
 *                   certificate in the directory is used from the next connection on.  The name of a host is
 *                   looked up again for new connections (net_name.h)
 *   tls:host:port/N the same for the Nth process at that port (net_port.h)
 * The writes of one turn of the loop leave in one system call, when the loop runs its prepare handles.  Prepare handles
 * started after net_new may still write; those started before must not.
 * If the environment's DDB_TRACE contains "net", every frame is printed to stderr.
 * Does not: retry a request, start threads except to look up names.
 *
 * Bounds: NET_FRAME_BYTES_MAX; NET_QUEUE_BYTES_MAX of unsent bytes for each connection (beyond it net_answer, net_send
 * and net_request refuse); NET_REQUESTS_MAX outstanding requests for each peer; NET_CONNS_MAX.  A peer that violates
 * the protocol is dropped and counted, never asserted on.  A frame that outgrows NET_FRAME_BYTES_MAX is logged and not
 * sent: an answer is then missing, and a request ends as NET_UNSENT.
 */
#ifndef COMMON_NET_NET_H
#define COMMON_NET_NET_H

#include <uv.h>

#include "base/bytes.h"
#include "net/net_frame.h"
#include "proto/process_state.h"

#define NET_BODY_BYTES_MAX (NET_FRAME_BYTES_MAX - NET_FRAME_HEAD_BYTES)
#define NET_QUEUE_BYTES_MAX (64u << 20)
#define NET_REQUESTS_MAX 65536
#define NET_CONNS_MAX 16384
#define NET_NAME_MAX 64
#define NET_TCP_WARNING "a tcp: address lets every user of this host read and change all tables; use unix: or tls:"

enum net_role { NET_NODE = 1, NET_ROUTER, NET_MEMDS, NET_AUTOADMIN, NET_TOOL, NET_GAC };

struct net;        /* one for each process */
struct net_server; /* a listening address */
struct net_peer;   /* a process that we dial, and redial until net_hangup */
struct net_conn;   /* an accepted connection; valid during a callback */

struct net_identity {
	uint8_t cluster[16];
	enum net_role role;
	uint32_t incarnation; /* of a node; 0: none or none yet */
	const char *name;     /* at most NET_NAME_MAX bytes count; for a node, "node-" and its name */
	const char *tls;      /* directory with ca.pem and host.pem, for tls:; NULL: none */
	const char *doors; /* directory in which the processes at one port find each other; NULL: no port is shared */
};

struct net *net_new(uv_loop_t *loop, const struct net_identity *id);
/*
 * Write what the kernel accepts, and close everything.  Outstanding requests end inside this call, so their args must
 * still be valid.  No callback runs after it.  The loop must run once more to free the memory.
 */
void net_free(struct net *n);
void net_set_incarnation(struct net *n, uint32_t incarnation); /* for later hellos and welcomes */

/*
 * Every process answers MSG_metrics with what print appends, the metrics of its connections, and those of the process.
 * print also sets its fields of the state.  net_metrics appends only the metrics of the connections.
 */
void net_on_metrics(struct net *n, void (*print)(void *arg, struct buf *out, struct process_state *state), void *arg);
/* The same for what all programs have in common, such as their settings. */
void net_on_common_metrics(struct net *n, void (*print)(void *arg, struct buf *out, struct process_state *state),
                           void *arg);
void net_metrics(struct net *n, struct buf *out);

void net_flush(struct net *n); /* send now what would leave at the end of the turn; not from a callback of n */

/* --- admitting hosts by their keys */

struct net_claim {           /* of the other side of a tls: connection */
	const uint8_t *key;  /* the hash of its public key (tls/cert.h), which it has proved to own */
	const char *dialled; /* the address at which it answered; NULL: it has dialled us */
	const char *node;    /* the name of the node that it says it is; NULL: it is no node */
	uint32_t incarnation;
};

/*
 * From now on judge decides about peers with a certificate of the cluster, and the roles in that do not count.  It
 * returns NULL to admit the peer, and then sets *number for a node; or the reason, which both sides log.  It must not
 * call into n.
 */
void net_set_judge(struct net *n, const char *(*judge)(void *arg, const struct net_claim *claim, uint32_t *number),
                   void *arg);
void net_judge_again(struct net *n); /* close the connections that are no longer admitted; not from a callback of n */

/* --- serving */

/*
 * Listen on addr.  NULL after logging why (address in use, path too long, ...).  A stale unix socket file that nobody
 * listens on is replaced.
 *   handler  one request or message arrived; body is valid during the call.  To answer now or later, keep
 *            net_conn_id() and rid; rid 0 wants no answer.
 */
struct net_server *net_listen(struct net *n, const char *addr,
                              void (*handler)(void *arg, struct net_conn *c, uint64_t rid, unsigned type,
                                              struct bytes body),
                              void *arg);
/*
 * Begin a graceful shutdown.  No more requests are read.  Each client is told which of its requests were read, so that
 * it can safely send the others again.
 */
void net_leave(struct net *n);
void net_unlisten(struct net_server *s);        /* stop accepting, unlink the socket; connections go on */
uint64_t net_conn_id(const struct net_conn *c); /* never reused in this process, never 0 */
enum net_role net_conn_role(const struct net_conn *c);
uint32_t net_conn_incarnation(const struct net_conn *c); /* of a node that dialled us */
/* of a node that dialled us over tls:, as its certificate says; else 0 */
uint32_t net_conn_number(const struct net_conn *c);
void net_conn_drop(struct net_conn *c, const char *why); /* c is invalid or superseded: count, log, close */
/* Begin a frame to a connection; write the body into the buffer; finish.  NULL if it is gone or its queue is full. */
struct buf *net_answer(struct net *n, uint64_t conn, uint64_t rid, unsigned type);
void net_answered(struct net *n, uint64_t conn);  /* finish the frame begun by net_answer */
size_t net_backlog(struct net *n, uint64_t conn); /* unsent bytes, as NET_QUEUE_BYTES_MAX counts; 0 if it is gone */

/* --- dialling */

/*
 * A process that hangs, or one behind a broken link, keeps its connections open.  So a peer is watched if it is not
 * at a Unix socket, if it has several instances, or after net_watch.  When nothing at all has come from it for up to a
 * second, not even the answer to a ping, it is silent.  A process that is merely busy answers something.
 * A silent peer is down until it speaks again, or until another way works: a detour, another instance, a new
 * connection.  Its outstanding requests go on waiting.  Once another way works, they end after NET_GIVE_UP_MS of
 * silence.
 */
#define NET_GIVE_UP_MS 2000

/*
 * Connect to addr and keep connecting when that breaks, after 10 ms .. 1 s.  NULL after logging why (a bad address).
 *   up   NULL, or called from the loop whenever net_is_up changes, except by net_hangup and net_free.  When a better
 *        connection replaces the current one, it is called with false and then with true
 */
struct net_peer *net_dial(struct net *n, const char *addr, void (*up)(void *arg, bool up), void *arg);
/*
 * Call it right after net_dial: the peer must have this role, which its certificate must confirm if it has one.  NULL
 * is harmless.
 */
void net_expect(struct net_peer *p, enum net_role role);
void net_optional(struct net_peer *p); /* it may never start: no warning unless it was up once */
void net_watch(struct net_peer *p);    /* for a caller that has other processes to turn to.  NULL is harmless */

enum net_choice {
	/* Any instance that has been reached is kept, until it fails or net_elsewhere is called: autoadmin. */
	NET_STAY,
	/* An earlier instance is taken again when it is back, and all requests are net_repeatable: memds, gac. */
	NET_PREFER_FIRST,
};

struct net_service {
	enum net_role role; /* as for net_expect */
	enum net_choice choice;
	char *const *addrs; /* of the instances, in the order in which they are tried; copied */
	size_t addrs_n;
	bool follows; /* net_readdress applies to it; then it has no function `up` */
	void (*up)(void *arg, bool up);
	void *arg;
};

/*
 * As net_dial, for a service with several instances: when one is unreachable or silent, the next is tried.  Bad
 * addresses are logged and left out; NULL if none is left.
 */
struct net_peer *net_dial_service(struct net *n, const struct net_service *s);
/*
 * The instances of a role are now at these addresses.  A peer keeps its connection if its address is among them, and
 * else dials the first.  Bad addresses are logged and left out; if none is left, nothing changes.  Not from a callback.
 */
void net_readdress(struct net *n, enum net_role role, char *const *addrs, size_t addrs_n);
/*
 * The instance that has answered is a standby, or is not ready: turn to the next, if there is one.  Outstanding
 * requests still get their answers.  Nothing happens if the answer came from an instance that p has left already.
 */
void net_elsewhere(struct net_peer *p);
/*
 * The instance that has answered serves, but may be out of date: turn to another as soon as one is reached, and keep
 * this one until then.  It is avoided for some seconds after the last such call.
 */
void net_doubt(struct net_peer *p);
/* If p is silent, stop waiting for it: its outstanding requests end from the loop.  Returns whether there were any. */
bool net_give_up(struct net_peer *p);

/*
 * Allow detours: when a link is bad, a node of a third host carries the connection.  The carrier sees only TLS
 * records, and the two ends check each other as always.  The direct way is taken again when it is sound.
 *   addrs    those of the processes on other hosts; copied.  This process dials only them by a detour, and carries
 *            connections only to them
 *   nodes_n  so many of the first are nodes
 */
void net_set_detours(struct net *n, char *const *addrs, size_t addrs_n, size_t nodes_n);

void net_hangup(struct net_peer *p);                     /* outstanding requests still end, from the loop */
bool net_is_up(const struct net_peer *p);                /* connected, welcomed, and not silent */
bool net_is_dead(const struct net_peer *p);              /* down, and each instance has refused its last connection */
bool net_hangs(const struct net_peer *p);                /* down, but it has a connection: silent, or not welcomed */
bool net_is_foreign(const struct net_peer *p);           /* down, and its certificate was of another cluster */
uint32_t net_peer_incarnation(const struct net_peer *p); /* from its welcome; 0 while down */
unsigned net_peer_version(const struct net_peer *p);     /* the version agreed on; while down the lowest */

/*
 * Send a one-way message: as net_answer, write the body, then call net_sent.  NULL while p is down: the message is
 * dropped.
 */
struct buf *net_send(struct net_peer *p, unsigned type);
void net_sent(struct net_peer *p);

#define NET_GATHER_GAP_MS 10
#define NET_GATHERED_MAX 128

enum net_outcome {
	NET_ANSWERED,
	NET_UNSENT, /* never left this process: certainly not carried out */
	NET_LOST,   /* the connection broke, or the deadline passed, after it left: unknown */
};

/*
 * A request: write the body, then net_requested.  NULL (done is not called) if the peer is down or a bound is reached.
 *   deadline_ms  absolute, as clock_ms(); kept to within 20 ms
 *   done         called exactly once, from the loop, never from inside net_request or net_requested; type and body are
 *                of the answer (valid during the call), else 0 and empty
 */
struct buf *net_request(struct net_peer *p, unsigned type, uint64_t deadline_ms,
                        void (*done)(void *arg, enum net_outcome outcome, unsigned type, struct bytes body), void *arg);
/* Before net_requested, for a request that may be sent again: it ends as NET_LOST as soon as p is silent. */
void net_repeatable(struct net_peer *p);
void net_requested(struct net_peer *p);
/*
 * Use this instead of net_requested if no client waits for the answer.  Such a request is batched if it comes within
 * NET_GATHER_GAP_MS of the last one.  A batch leaves when it has NET_GATHERED_MAX requests, with the next ordinary
 * frame to p, or within 40 ms.
 */
void net_requested_lazily(struct net_peer *p);

#endif
