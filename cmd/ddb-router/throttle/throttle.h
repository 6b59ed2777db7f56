/*
 * throttle: holds tables and global indexes to their throughput: what is provisioned; or on demand OnDemandThroughput,
 * if it is set, and otherwise the figure of the account for every table, if that was given.
 *
 * Each request pays what it costs at least before anything is sent (throttle_take), and the rest when its whole cost is
 * known (throttle_settle).  Costs are those that the API reports as ConsumedCapacity, in halves of a unit.
 * A write costs something in the indexes that its item is in.  Which these are is known only afterwards, so while one
 * index has nothing left, all writes are refused, but for puts of items without its key.
 * A single partition of a table with provisioned throughput is held to throttle_cap by its leader.
 * Does not: answer requests, decide who gets what (quota.h, and ddb-gac).
 */
#ifndef ROUTER_THROTTLE_THROTTLE_H
#define ROUTER_THROTTLE_THROTTLE_H

#include "api/api_capacity.h"
#include "api/api_req.h"

enum throttle_kind { THROTTLE_READ, THROTTLE_WRITE };

struct throttle;

/* Makes r->throttle.  gac: NULL if there is none. */
void throttle_open(struct router *r, struct net_peer *gac);
void throttle_stop(struct throttle *h); /* before the loop ends; NULL is harmless */
void throttle_free(struct throttle *h);
void throttle_metrics(const struct router *r, struct buf *out);

/* Has this table, or an index of it, any limit? */
bool throttle_holds(const struct router *r, const struct route_table *t);

/*
 * Pay the least that a request costs, if there is anything left.  throttle_left only looks, and throttle_pay only pays:
 * a transaction pays nothing unless there is something left for each of its items.
 *   x     the global index that is read; NULL: the table
 *   item  of a put; empty: what else is written
 * False: the request is to be refused with RESULT_THROTTLED.  *by is then the index that has nothing left, or NULL for
 * the table.
 */
bool throttle_take(struct router *r, const struct route_table *t, const struct index *x, enum throttle_kind kind,
                   struct bytes item, uint64_t halves, const struct index **by);
bool throttle_left(struct router *r, const struct route_table *t, const struct index *x, enum throttle_kind kind,
                   struct bytes item, uint64_t halves, const struct index **by);
void throttle_pay(struct router *r, const struct route_table *t, const struct index *x, enum throttle_kind kind,
                  uint64_t halves);
/* The same for a request to q->table; true also if that has no limits.  False after refusing. */
bool throttle_admit(struct api_req *q, const struct index *x, enum throttle_kind kind, struct bytes item,
                    uint64_t halves);
/* If q is refused as a whole, with RESULT_THROTTLED, the answer will name this limit; t is copied. */
void throttle_blame(struct api_req *q, const struct api_throttled *t);
/*
 * The most capacity units a second that a partition may use, for the node that has it; 0: any.  No less than its part
 * of what is provisioned.
 *   rows  the table whose partition it is: t, or that of the global index x
 */
uint32_t throttle_cap(const struct router *r, const struct route_table *t, const struct index *x,
                      const struct route_table *rows, enum throttle_kind kind);
/*
 * The global index whose partition made a node refuse a write, by the list of index_units in its answer; NULL: the
 * table's own did.
 */
const struct index *throttle_short(const struct route_table *t, struct bytes units);
/* As throttle_say, for a request that a node has refused because of that. */
struct bytes throttle_say_cap(struct api_req *q, const struct route_table *t, const struct index *x,
                              enum throttle_kind kind);
/* Such a request costs nothing: give back what throttle_take got, for a write always for the table, and answer. */
void throttle_refuse_cap(struct api_req *q, const struct index *x, enum throttle_kind kind, uint64_t paid);
/* What goes with RESULT_THROTTLED.  The answer of q will name the table or index, if q is refused as a whole. */
struct bytes throttle_say(struct api_req *q, const struct route_table *t, const struct index *by,
                          enum throttle_kind kind);
/* The request has cost this.  paid: what throttle_take got for the table, or for x. */
void throttle_settle(struct router *r, const struct route_table *t, const struct index *x, enum throttle_kind kind,
                     const struct api_units *u, uint64_t paid);

#endif
