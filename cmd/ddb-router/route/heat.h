/*
 * heat: which keys and partitions the requests of the last seconds were for.
 *
 * Each table has HEAT_KEYS counters for keys.  A key without a counter gets a free one, and if there is none, every counter loses a request,
 * and those that have no more become free.  So a key with more than one request of HEAT_KEYS has a counter, whatever the others are.
 * Source: Misra and Gries, "Finding repeated elements", 1982.  Counts are halved every HEAT_HALF_MS.
 * Does not: read a clock, know what a key means.
 */
#ifndef ROUTER_HEAT_H
#define ROUTER_HEAT_H

#include "proto/msg.h"

#define HEAT_KEYS 128                            /* of a table */
#define HEAT_TABLES 1024                         /* others are not counted, while so many are in use */
#define HEAT_HALF_MS 5000

struct heat;

struct heat *heat_new(void);
void heat_free(struct heat *h);                  /* NULL is harmless */
/* A request for an item; or for a range of keys, if key is empty.  h NULL: nobody counts. */
void heat_add(struct heat *h, uint64_t table, uint64_t group, struct bytes key, bool write, uint64_t now_ms);
/* Append lists of `hot` messages, in no order: of keys, and of partitions, which have no key. */
void heat_print(struct heat *h, uint64_t table, uint64_t now_ms, struct buf *keys, struct buf *groups);

#endif
