/*
 * call_window: for each node, the window that limits the bytes of this router's unanswered writes, and its congestion.
 * Source: cmd/ddb-router/api/DESIGN, Fair queueing.
 */
#ifndef ROUTER_ROUTE_CALL_WINDOW_H
#define ROUTER_ROUTE_CALL_WINDOW_H

#include <uthash.h>

#include "data/fair_window.h"
#include "route/congestion.h"
#include "route/router.h"

#define CALL_WINDOW_BYTES ((size_t)16 << 20) /* as much as a node takes from a table that is alone */
#define CALL_WINDOW_STUCK_US 1000000u

struct call_window {
	struct fair_window writes;
	struct congestion congestion;
	uint32_t incarnation;
	UT_hash_handle hh;
};

struct call_window *call_window_of(struct router *r, uint32_t incarnation); /* valid until call_window_free_all */
void call_window_free_all(struct router *r);

#endif
