/*
 * throttle: limits tables and global indexes to their throughput.  That is the provisioned capacity.  For on-demand
 * tables it is OnDemandThroughput if set, else the account's limit for a table if one was configured.
 *
 * A request pays its minimum cost before anything is sent (throttle_try_pay), and the rest when its real cost is known
 * (throttle_settle).  Costs are those that the API reports as ConsumedCapacity, in half units.  A write also consumes
 * capacity in the indexes that have its item.  Which these are is known only afterwards.  So while one global index has
 * no capacity left, all writes are refused, except puts of items without that index's key.  The leader of a partition
 * of a provisioned table enforces that partition's cap (throttle_cap).
 * Does not: divide throughput among routers (quota.h, and ddb-gac).
 */
#ifndef ROUTER_THROTTLE_THROTTLE_H
#define ROUTER_THROTTLE_THROTTLE_H

#include "api/api_capacity.h"
#include "api/api_req.h"

#define THROTTLE_HOT_KEY                                                                                          \
	"Throughput exceeds the current capacity of your table or index. DynamoDB is automatically scaling your " \
	"table or index so please try again shortly. If exceptions persist, check if you have a hot key: "        \
	"https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/bp-partition-key-design.html."

enum throttle_kind { THROTTLE_READ, THROTTLE_WRITE };

struct throttle;

/* Makes r->throttle.  gac: NULL if there is none. */
void throttle_open(struct router *r, struct net_peer *gac);
void throttle_stop(struct throttle *h); /* before the loop ends; NULL is harmless */
void throttle_free(struct throttle *h);
void throttle_metrics(const struct router *r, struct buf *out);

/* Has this table, or an index of it, any limit? */
bool throttle_applies(const struct router *r, const struct route_table *t);

/*
 * throttle_try_pay pays a request's minimum cost, if capacity is left.  throttle_has_capacity only checks, and
 * throttle_pay only pays: a transaction pays nothing unless there is capacity for each of its items.
 *   x     the global index that is read; NULL: the table
 *   item  the item of a put; empty for other writes
 * False: refuse the request with RESULT_THROTTLED.  *by is then the exhausted index, or NULL for the table.
 */
bool throttle_try_pay(struct router *r, const struct route_table *t, const struct index *x, enum throttle_kind kind,
                      struct bytes item, uint64_t halves, const struct index **by);
bool throttle_has_capacity(struct router *r, const struct route_table *t, const struct index *x,
                           enum throttle_kind kind, struct bytes item, uint64_t halves, const struct index **by);
void throttle_pay(struct router *r, const struct route_table *t, const struct index *x, enum throttle_kind kind,
                  uint64_t halves);
/*
 * The same for a request to q->table; true also if that has no limits.  Faults on demand hit here, too (inject_admit).
 * Refuses the request before it returns false.
 */
bool throttle_admit(struct api_req *q, const struct index *x, enum throttle_kind kind, struct bytes item,
                    uint64_t halves);
/* Only the faults, for a request that has no limits.  q->inject is set. */
bool throttle_passes_faults(struct api_req *q, const struct index *x, enum throttle_kind kind);
/* If q is refused as a whole, with RESULT_THROTTLED, the answer will name this limit; t is copied. */
void throttle_blame(struct api_req *q, const struct api_throttled *t);
/*
 * The cap that a partition's leader is to enforce, in capacity units a second; 0: none.  It is at least the partition's
 * part of the provisioned capacity.
 *   rows  the table that the partition belongs to: t, or the hidden table of the global index x
 */
uint32_t throttle_cap(const struct router *r, const struct route_table *t, const struct index *x,
                      const struct route_table *rows, enum throttle_kind kind);
/*
 * The global index whose partition cap made a node refuse a write, from the index_units in its answer; NULL: it was the
 * cap of the table's partition.
 */
const struct index *throttle_exhausted_index(const struct route_table *t, struct bytes units);
/* As throttle_message, for a request that a node has refused because of a partition cap. */
struct bytes throttle_cap_message(struct api_req *q, const struct route_table *t, const struct index *x,
                                  enum throttle_kind kind);
/* Fail such a request, and refund `paid`.  A write's refund always goes to the table. */
void throttle_refuse_cap(struct api_req *q, const struct index *x, enum throttle_kind kind, uint64_t paid);
/*
 * The text for RESULT_THROTTLED.  Also records the table or index, which the answer names if q is refused as a whole.
 */
struct bytes throttle_message(struct api_req *q, const struct route_table *t, const struct index *by,
                              enum throttle_kind kind);
/* The same for a fault on demand: the limit that DynamoDB would most likely name for such a table. */
struct bytes throttle_injected_message(struct api_req *q, const struct route_table *t, const struct index *by,
                                       enum throttle_kind kind);
/*
 * Count the real cost u in the metrics, and pay the rest of it if the table has limits.
 *   paid  what throttle_try_pay has charged to the table, or to x
 */
void throttle_settle(const struct api_req *q, const struct route_table *t, const struct index *x,
                     enum throttle_kind kind, const struct api_units *u, uint64_t paid);
/* Must the node measure a write?  If not, a plain put does not read the old item, and costs its own size. */
bool throttle_needs_measure(const struct api_req *q, const struct route_table *t);

#endif
