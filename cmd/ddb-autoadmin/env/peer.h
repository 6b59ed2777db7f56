/* peer: connections to nodes, memds and gac, and the requests that wait for their answers.  The host does the I/O. */
#ifndef AUTOADMIN_PEER_H
#define AUTOADMIN_PEER_H

#include "env/autoadmin.h"

struct peer;

void peer_open(struct autoadmin *a);
/* Ends every outstanding call as CORE_LOST.  a->stopping is set, so no new call begins. */
void peer_end_calls(struct autoadmin *a);
void peer_close(struct autoadmin *a);

/*
 * Connect to one of n addresses as the cluster file has them.  NULL: an address is malformed.
 *   changed  NULL, or called whenever peer_is_up changes
 */
struct peer *peer_dial(struct autoadmin *a, enum core_peer_kind kind, char *const *addrs, size_t n,
                       void (*changed)(void *arg, bool up), void *arg);
void peer_hangup(struct peer *p); /* frees p; its outstanding calls still end.  NULL is harmless */

bool peer_is_up(const struct peer *p);           /* false for NULL */
uint32_t peer_incarnation(const struct peer *p); /* 0 while down */
unsigned peer_version(const struct peer *p);     /* of the protocol; the lowest while down */

/*
 * Send a request.  done is called exactly once, and never from inside peer_call.  False: nothing was sent, and done is
 * not called.
 */
bool peer_call(struct peer *p, unsigned type, struct bytes body, uint64_t timeout_ms,
               void (*done)(void *arg, enum core_outcome outcome, unsigned type, struct bytes body), void *arg);

/* peer_call with m, a struct msg_NAME, as the body. */
#define PEER_CALL(p, name, m, timeout_ms, done, arg) \
	(msg_put_##name(peer_scratch(p), m, MSG_VERSION), peer_call_scratch(p, MSG_##name, timeout_ms, done, arg))
struct buf *peer_scratch(struct peer *p);
bool peer_call_scratch(struct peer *p, unsigned type, uint64_t timeout_ms,
                       void (*done)(void *arg, enum core_outcome outcome, unsigned type, struct bytes body), void *arg);

/* What the host reports: see core_peer_up, core_peer_down and core_answer. */
void peer_changed(struct autoadmin *a, uint32_t id, bool up, uint32_t incarnation, unsigned version);
void peer_answered(struct autoadmin *a, uint64_t id, enum core_outcome outcome, unsigned type, struct bytes body);

#endif
