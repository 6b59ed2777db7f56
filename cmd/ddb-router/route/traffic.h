/*
 * traffic: requests and consumed units by table, for metrics.
 *
 * TRAFFIC_TABLES tables have counters of their own; the others share those of TRAFFIC_OTHERS.  A table that nobody used
 * for TRAFFIC_IDLE_MS loses its counters when another one needs them.  Each request does the same small work, however
 * many tables there are.
 * Does not: read a clock, know whether a table exists.
 */
#ifndef ROUTER_ROUTE_TRAFFIC_H
#define ROUTER_ROUTE_TRAFFIC_H

#include "base/bytes.h"

#define TRAFFIC_TABLES 1000
#define TRAFFIC_IDLE_MS 3600000u /* longer than any request takes */
#define TRAFFIC_OTHERS 0

enum traffic_end { TRAFFIC_2XX, TRAFFIC_4XX, TRAFFIC_THROTTLED, TRAFFIC_5XX, TRAFFIC_ENDS };

struct traffic_cost { /* of a request, in one table with its indexes */
	bool write;
	uint64_t half_units;
	uint32_t scanned, returned; /* the items of a query or a scan, before and after its filter */
};

struct traffic;

struct traffic *traffic_new(void);
void traffic_free(struct traffic *t); /* NULL is harmless */
/* The index of a table's counters: 1 to TRAFFIC_TABLES, or TRAFFIC_OTHERS.  It stays valid for TRAFFIC_IDLE_MS. */
unsigned traffic_of(struct traffic *t, struct bytes table, uint64_t now_ms);
void traffic_ended(struct traffic *t, unsigned of, enum traffic_end end, uint64_t us);
void traffic_consumed(struct traffic *t, unsigned of, const struct traffic_cost *cost);
void traffic_metrics(const struct traffic *t, struct buf *out);

#endif
