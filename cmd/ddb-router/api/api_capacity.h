/* api_capacity: ConsumedCapacity and ItemCollectionMetrics in answers. */
#ifndef ROUTER_API_API_CAPACITY_H
#define ROUTER_API_API_CAPACITY_H

#include "api/api_req.h"

/* What was consumed of a table and of its indexes, in halves: 1 = 0.5. */
struct api_units {
	uint64_t table;
	uint64_t *index; /* owned; one number for each index of the table's set; NULL: no index was used */
};

void api_units_fini(struct api_units *u);
/* An index that is not in s is ignored: the router's cache does not have it yet. */
void api_units_index(struct api_units *u, const struct index_set *s, uint32_t id, uint64_t half_units);
/* What writing cost in the indexes, in transactions as outside of them; list is of index_units. */
void api_units_written(struct api_units *u, const struct index_set *s, struct bytes list);

bool api_wants_capacity(const struct api_req *q);
/* ConsumedCapacity, if the request wants it. */
void api_consumed(struct json_write *w, const struct api_req *q, struct bytes table, const struct index_set *s,
                  const struct api_units *u);
/*
 * Only the object, without its name.  kind: NULL, or for transactions "ReadCapacityUnits" or "WriteCapacityUnits",
 * beside CapacityUnits.
 */
void api_consumed_value(struct json_write *w, const struct api_req *q, struct bytes table, const struct index_set *s,
                        const struct api_units *u, const char *kind);

/* Is ReturnItemCollectionMetrics SIZE, and has t item collections?  Only tables with local indexes have them. */
bool api_wants_collection(const struct api_req *q, const struct route_table *t);
/*
 * Write the object with the partition key of an item's collection and an estimate of its size.
 *   item   or a Key
 *   bytes  size of the partition with the collection; the collection has at most so many
 */
void api_collection(struct json_write *w, const struct route_table *t, struct bytes item, uint64_t bytes);

#endif
