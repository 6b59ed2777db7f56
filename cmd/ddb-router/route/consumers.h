/*
 * consumers: who has lately consumed most, for `ddb top`.  A consumer is a caller with one operation and one table.
 *
 * The counters are a set-associative cache.  A new consumer takes the place of the lightest one in its set.  So memory
 * and the work for a request are constant, and any number of light consumers leaves the heavy ones alone.
 * Does not: read a clock.
 */
#ifndef ROUTER_ROUTE_CONSUMERS_H
#define ROUTER_ROUTE_CONSUMERS_H

#include "route/traffic.h"

#define CONSUMERS_SETS 64
#define CONSUMERS_WAYS 8
#define CONSUMERS_PERIOD_MS 10000 /* rates cover the last whole period, and the one that has begun */
#define CONSUMERS_CALLER_MAX 64   /* bytes; the rest of a name is cut off */

struct consumers_key {
	const char *op, *prefix; /* constants, which are compared by address.  prefix: of the caller, such as "user/" */
	struct bytes caller;     /* may be any bytes */
	uint64_t table;
	struct bytes table_name;
};

struct consumers;

struct consumers *consumers_new(uint64_t now_ms);
void consumers_free(struct consumers *f);
void consumers_requested(struct consumers *f, const struct consumers_key *k, uint64_t now_ms);
void consumers_consumed(struct consumers *f, const struct consumers_key *k, const struct traffic_cost *cost,
                        uint64_t now_ms);
void consumers_print(struct consumers *f, uint64_t now_ms,
                     struct buf *list); /* appends process_consumer messages, in no order */

#endif
