/* call: sends one request to a storage node, and retries it where that is safe. */
#ifndef ROUTER_ROUTE_CALL_H
#define ROUTER_ROUTE_CALL_H

#include "route/route.h"

struct http_req;

enum call_kind { CALL_READ_ANY, CALL_READ_LEADER, CALL_WRITE }; /* CALL_READ_LEADER is also for idempotent writes */

/*
 * One request to the partition that holds key.  While it is certain that the request was not executed, it is retried
 * until the deadline, with a new route if the old one was wrong.
 *   encode  writes the message; called for each attempt, because group and schema may have changed
 *   whole   for a request with several keys: are all of them in this partition?  If not, the partition was split,
 *           nothing is executed, and the result is RESULT_NO_GROUP.  NULL: there is one key
 *   done    called once, later, with the current table.  With RESULT_OK, body is the node's answer.  Otherwise it is
 *           the node's refusal, or empty.  RESULT_STALE_SCHEMA: nothing was executed, because the name now belongs to
 *           another table
 */
struct call_request {
	enum call_kind kind;
	unsigned type;                 /* MSG_get, MSG_write, MSG_scan, MSG_search */
	struct bytes key;              /* copied */
	struct bytes queried;          /* the partition key of a query, for `ddb hot`; valid until `done` */
	uint32_t replica;              /* for CALL_READ_ANY: asked first, if it is up; 0: any */
	uint64_t deadline_ms;          /* absolute, as clock_ms() */
	const struct http_req *client; /* the call may end unexecuted if this client hangs up; may be NULL */
	void (*encode)(void *arg, const struct route_table *t, const struct route_part *p, struct buf *out);
	bool (*whole)(void *arg, const struct route_part *p);
	void (*done)(void *arg, enum result result, struct route_table *t, struct bytes body);
	void *arg;
};

void call_start(struct router *r, struct route_table *t, const struct call_request *q); /* takes a reference to t */
/*
 * For call_start.  With --any-key, wrap a write so that it completes only when the table's global indexes have it.
 * Returns any other request unchanged.
 */
struct call_request call_index_wait(struct router *r, const struct route_table *t, const struct call_request *q);

/* Tests written for emulators expect every read to see what was written before. */
static inline bool call_is_consistent(const struct router *r, bool asked)
{
	return asked || r->origin_check.any_key;
}

/* The field `consistent` of a get or a scan.  stale: as api_req.stale */
static inline uint8_t call_read_mode(const struct router *r, bool asked, uint8_t stale)
{
	return stale != 0 ? stale : call_is_consistent(r, asked);
}

#endif
