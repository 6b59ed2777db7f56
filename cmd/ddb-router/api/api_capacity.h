/* api_capacity: ConsumedCapacity and ItemCollectionMetrics in answers. */
#ifndef ROUTER_API_API_CAPACITY_H
#define ROUTER_API_API_CAPACITY_H

#include "api/api_req.h"

/* Capacity consumed in a table and its indexes, in half units: 1 means 0.5 capacity units. */
struct api_units {
	uint64_t table;
	uint64_t *index;            /* owned; one number for each index of the table's set; NULL: no index was used */
	uint32_t scanned, returned; /* the items of a query or a scan, before and after its filter */
};

void api_units_fini(struct api_units *u);
/*
 * Add to the units of the index `id`.  An index that is not in s is ignored: the router's cache does not have it yet.
 */
void api_units_index(struct api_units *u, const struct index_set *s, uint32_t id, uint64_t half_units);
/* Add what a write has consumed in the indexes.  list: the index_units of the node's answer. */
void api_units_written(struct api_units *u, const struct index_set *s, struct bytes list);
uint64_t api_units_total(const struct api_units *u, const struct index_set *s);

bool api_wants_capacity(const struct api_req *q);
/* Write the member ConsumedCapacity, if the request asks for it. */
void api_consumed(struct json_write *w, const struct api_req *q, struct bytes table, const struct index_set *s,
                  const struct api_units *u);
/*
 * Write only its value.  kind: NULL, or for transactions "ReadCapacityUnits" or "WriteCapacityUnits", which is written
 * in addition to CapacityUnits.
 */
void api_consumed_value(struct json_write *w, const struct api_req *q, struct bytes table, const struct index_set *s,
                        const struct api_units *u, const char *kind);

/* True if ReturnItemCollectionMetrics is SIZE and t has item collections, which means that it has local indexes. */
bool api_wants_collection(const struct api_req *q, const struct route_table *t);
/*
 * Write the partition key of an item's collection and an estimate of the collection's size.
 *   item   an Item or a Key
 *   bytes  size of the partition, which is an upper bound for the collection
 */
void api_collection(struct json_write *w, const struct route_table *t, struct bytes item, uint64_t bytes);

#endif
