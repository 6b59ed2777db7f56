/*
 * rpc_relay: blocking requests to one replica of a global table, in this region or in a peer.
 * They go to the relay of this host, which finds the group that has the key (messages.def, region_pass).
 * Does not: log.  After a failure, `why` has a whole message for people.
 */
#ifndef COMMON_CALLS_RPC_RELAY_H
#define COMMON_CALLS_RPC_RELAY_H

#include "calls/rpc.h"
#include "data/global.h"
#include "data/item_version.h"
#include "data/table.h"
#include "proto/result.h"

#define RPC_RELAY_WHY_MAX 1024

struct rpc_relay {
	/* The caller sets these, and zeroes the others.  All are borrowed. */
	struct rpc *link;
	const char *region, *name; /* name: the table's */
	uint64_t patience_ms;      /* how long a request is repeated after temporary failures */
	struct signals *signals;   /* NULL, or signals that end the patience */

	/* As of the last rpc_relay_describe.  Any request may call that, so keep no views into them. */
	struct table table;
	struct global global;
	struct buf progress; /* the relay_progress that the region has saved; empty: none */
	uint64_t indexes;    /* its IndexVersion */

	char why[RPC_RELAY_WHY_MAX];
};

void rpc_relay_fini(struct rpc_relay *r);

/*
 * Read the replica's definition and progress.  Call it before any other request.  RESULT_NO_TABLE: the region has no
 * such table, the table is not global there, or the replica is not the one of the first call.
 */
enum result rpc_relay_describe(struct rpc_relay *r);

struct rpc_relay_request { /* zeroed is empty */
	unsigned type;     /* as global_ask.type */
	struct buf key;    /* selects the group */
	struct buf body;   /* the request */
	struct buf answer; /* the body of the group's answer */
	struct buf high;   /* where that group ends; empty: at the end of the table */
	uint64_t horizon;  /* that group's; 0: it has not told one */
};

/* Empties q for a request of this type.  The caller then appends the message to q->body. */
void rpc_relay_request_set(struct rpc_relay_request *q, unsigned type, struct bytes key);
void rpc_relay_request_fini(struct rpc_relay_request *q);

/*
 * Make 1..MSG_REGION_REQUESTS_MAX requests in one call.  A request may be carried out more than once.  RESULT_OK: all
 * have their answers.
 */
enum result rpc_relay_ask(struct rpc_relay *r, struct rpc_relay_request *q, size_t n);
/* For a caller that cannot decode an answer: sets `why`, and returns RESULT_INTERNAL. */
enum result rpc_relay_malformed(struct rpc_relay *r);

static inline struct item_version rpc_relay_version(const struct msg_global_row *row)
{
	return (struct item_version){ row->time, row->region, row->item.n == 0 };
}

struct rpc_relay_row {
	struct msg_global_row row;
	uint64_t tag;                 /* the caller's */
	enum msg_row_outcome outcome; /* the last one; MSG_ROW_ELSEWHERE if no group has judged the row */
};

/*
 * Write rows through their leaders, and sort them on the way.  Of several rows with one key, all but the highest
 * version are obsolete.  Rows that are locked, ahead or elsewhere are sent again until the patience is over, so
 * RESULT_OK does not mean that all are written: their outcomes tell.  repair: as in global_write.
 */
enum result rpc_relay_write(struct rpc_relay *r, struct rpc_relay_row *rows, size_t n, bool repair);

#endif
