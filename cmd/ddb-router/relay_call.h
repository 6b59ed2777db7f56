/*
 * relay_call: hands the body of ddb_Regions.Call to this host's ddb-relay, and its answer back (ddb-protocol(5)).  If
 * the relay cannot be asked, the answer is a region_answer that says why.
 * The router itself answers the calls of auth/gate_peer.h.
 */
#ifndef ROUTER_RELAY_CALL_H
#define ROUTER_RELAY_CALL_H

#include "route/router.h"

/* The request is authentic.  body: valid until the request is answered. */
void relay_call_begin(struct router *r, struct http_req *http, struct bytes body);

#endif
