/*
 * quota: what this router may use of the provisioned throughput of tables and global indexes.
 *
 * A limit is met when a request first needs it.  From then on ddb-gac is told what was used of it, and answers with
 * tokens and a rate (ddb-gac's shares.h).  No request waits for that.  Until the first answer the router has the whole
 * limit, and when a question is not answered, or tokens are older than QUOTA_TOKENS_MS, it goes on with its rate.  So
 * without a ddb-gac requests are still served, and the limit still holds for each router alone.  If many more requests
 * come to it then, it takes them to have moved from other routers, and raises its rate.
 * Source: ATC'22 paper, section 4.3.
 * Does not: read a clock, send anything, know tables.
 */
#ifndef ROUTER_THROTTLE_QUOTA_H
#define ROUTER_THROTTLE_QUOTA_H

#include "proto/msg.h"

#define QUOTA_TICK_MS 100 /* how often quota_ask is called, while there are limits */
#define QUOTA_ASK_MS 1000 /* how often a share is renewed; QUOTA_TICK_MS if it runs short */
#define QUOTA_TOKENS_MS 3000
#define QUOTA_IDLE_MS 2000   /* a limit that was not used for so long is given up */
#define QUOTA_ASKED_MAX 4096 /* limits in one message */

struct quota_of { /* one limit; the names are copied when it is met */
	uint64_t table;
	uint32_t index; /* 0: the table's own */
	bool write;
	uint64_t version, units; /* of the table's definition; units a second */
	struct bytes name, index_name;
};

struct quota;

struct quota *quota_new(void);
void quota_free(struct quota *l);
bool quota_none(const struct quota *l); /* is no limit in use? */

/* Is anything left?  If not, a request that costs at least so much (millionths of a unit) is to be refused. */
bool quota_allow(struct quota *l, const struct quota_of *of, int64_t cost, uint64_t now_ms);
/* It was used; or was not after all, if cost is negative. */
void quota_charge(struct quota *l, const struct quota_of *of, int64_t cost, uint64_t now_ms);

/*
 * Append a list of `use`, of the limits whose shares are to be renewed now.  True if there are any.  Then quota_told or
 * quota_lost has to be called before the next quota_ask.
 */
bool quota_ask(struct quota *l, uint64_t now_ms, struct buf *uses);
/* false: malformed, and the same as quota_lost */
bool quota_told(struct quota *l, struct bytes shares, uint64_t now_ms);
void quota_lost(struct quota *l, uint64_t now_ms);

#endif
