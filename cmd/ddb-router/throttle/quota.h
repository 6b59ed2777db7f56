/*
 * quota: this router's share of the throughput of tables and global indexes.
 *
 * A limit is created when a request first needs it.  From then on the router reports its usage to ddb-gac (global
 * admission control), which answers with tokens and a rate (cmd/ddb-gac/shares.h).  No request waits for that.  Until
 * the first answer the router may use the whole limit.  If ddb-gac does not answer, or the tokens are older than
 * QUOTA_TOKENS_MS, the router continues at its rate.  So without a ddb-gac requests are still served, and each router
 * alone still keeps the limit.  If its demand then grows a lot, it assumes that requests have moved from other routers,
 * and raises its rate.
 * Source: ATC'22 paper, section 4.2.
 * Does not: read a clock, send anything, know tables.
 */
#ifndef ROUTER_THROTTLE_QUOTA_H
#define ROUTER_THROTTLE_QUOTA_H

#include "proto/msg.h"

#define QUOTA_TICK_MS 100 /* how often quota_ask is called, while there are limits */
#define QUOTA_ASK_MS 1000 /* how often a share is renewed; QUOTA_TICK_MS if it runs short */
#define QUOTA_TOKENS_MS 3000
#define QUOTA_IDLE_MS 2000   /* a share that was not used for this long is released */
#define QUOTA_ASKED_MAX 4096 /* limits in one message */

struct quota_of { /* identifies one limit; the names are copied */
	uint64_t table;
	uint32_t index; /* 0: the table's own */
	bool write;
	uint64_t version, units; /* version of the table's definition; capacity units a second */
	struct bytes name, index_name;
};

struct quota;

struct quota *quota_new(void);
void quota_free(struct quota *l);
bool quota_none(const struct quota *l); /* is no limit in use? */

/*
 * True if tokens are left.  Otherwise the request must be refused, and `cost` (millionths of a unit) counts as unmet
 * demand.
 */
bool quota_allow(struct quota *l, const struct quota_of *of, int64_t cost, uint64_t now_ms);
/* Consume tokens.  A negative cost refunds them. */
void quota_charge(struct quota *l, const struct quota_of *of, int64_t cost, uint64_t now_ms);

/*
 * Append a `use` message for each limit whose share is due for renewal.  If that returns true, call quota_told or
 * quota_lost before the next quota_ask.
 */
bool quota_ask(struct quota *l, uint64_t now_ms, struct buf *uses);
/* Apply ddb-gac's answer.  If it is malformed: false, and the effect of quota_lost. */
bool quota_told(struct quota *l, struct bytes shares, uint64_t now_ms);
void quota_lost(struct quota *l, uint64_t now_ms);

#endif
