/*
 * gate_peer: what routers of two regions tell each other about a request that touches a replica (ddb-protocol(5)).
 * Each message is an item, and travels as the body of a global_edit that describes the table.  A peer of an earlier
 * version ignores that body, so it seems not to know the caller.
 * Does not: send.
 */
#ifndef ROUTER_AUTH_GATE_PEER_H
#define ROUTER_AUTH_GATE_PEER_H

#include "audit/audit_line.h"
#include "auth/gate.h"

bool gate_peer_is_known(const struct router *r, struct bytes region);

/* Ask for the peer's record of this user or session's role. */
void gate_peer_question(struct item_build *b, const struct caller *caller);
/*
 * Take the answer, a valid item or empty, into *there: the mode, the account as a view, and the principal, held.
 * False if the record cannot be compiled.
 */
bool gate_peer_read(const struct router *r, struct bytes answer, struct gate_replica *there);
/* Have the peer log q, with the action, outcome and detail of this line. */
void gate_peer_notice(struct item_build *b, const struct api_req *q, const struct audit_line *line);

/* If this region_call is one of the two, carry it out, append the region_answer, and return true. */
bool gate_peer_serve(struct router *r, struct bytes call, struct buf *out);

#endif
