/* call: sends one request to a storage node, and retries it where that is safe. */
#ifndef ROUTER_ROUTE_CALL_H
#define ROUTER_ROUTE_CALL_H

#include "route/route.h"

enum call_kind { CALL_READ_ANY, CALL_READ_LEADER, CALL_WRITE }; /* READ_LEADER: also for writes that may be repeated */

/*
 * One request to the partition that holds key.  Until the deadline it is sent again if it certainly was not carried
 * out, with a new route if the old one was wrong.
 *   encode  writes the message, in that version of the protocol; called at each attempt, because group and schema may
 *           have changed
 *   whole   of a request with several keys: are all of them in this partition?  If not, since another request was made
 *           or sent the partition was split, nothing was carried out, and the result is RESULT_NO_GROUP.  NULL: there
 *           is one key
 *   done    called once, later, with the table as it is now.  RESULT_OK: body is the node's answer.  Other results:
 *           body is the refusing message, or empty if there was none.  RESULT_STALE_SCHEMA: nothing was carried out,
 *           because the name now belongs to another table
 */
struct call_request {
	enum call_kind kind;
	unsigned type;        /* MSG_get, MSG_write, MSG_scan */
	struct bytes key;     /* copied */
	uint32_t replica;     /* of a READ_ANY: asked first, if it is up; 0: any */
	uint64_t deadline_ms; /* absolute, as clock_ms() */
	void (*encode)(void *arg, const struct route_table *t, const struct route_part *p, unsigned version,
	               struct buf *out);
	bool (*whole)(void *arg, const struct route_part *p);
	void (*done)(void *arg, enum result result, struct route_table *t, struct bytes body);
	void *arg;
};

void call_start(struct router *r, struct route_table *t, const struct call_request *q); /* holds t */
/*
 * call_settle.c: q, or with --any-key and for a write a request that is done when the table's global indexes have it,
 * too.
 */
struct call_request call_settle(struct router *r, const struct route_table *t, const struct call_request *q);

/* Tests written for emulators expect every read to see what was written before. */
static inline bool call_is_consistent(const struct router *r, bool asked)
{
	return asked || r->guard.any_key;
}

#endif
