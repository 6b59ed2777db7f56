/*
 * hot_keys: which keys and partitions the requests of the last seconds were for.
 *
 * Each table has HOT_KEYS_KEYS counters for keys.  A key without a counter gets a free one, and if there is none, every
 * counter loses a request, and those that have no more become free.  So a key with more than one request of
 * HOT_KEYS_KEYS has a counter, whatever the others are.
 * Source: Misra and Gries, "Finding repeated elements", 1982.  Counts are halved every HOT_KEYS_HALF_MS.
 * Does not: read a clock, know what a key means.
 */
#ifndef ROUTER_ROUTE_HOT_KEYS_H
#define ROUTER_ROUTE_HOT_KEYS_H

#include "proto/msg.h"

#define HOT_KEYS_KEYS 128    /* of a table */
#define HOT_KEYS_TABLES 1024 /* others are not counted, while so many are in use */
#define HOT_KEYS_HALF_MS 5000

struct hot_keys;

struct hot_keys *hot_keys_new(void);
void hot_keys_free(struct hot_keys *h); /* NULL is harmless */
/* A request for an item; or for a range of keys, if key is empty.  h NULL: nobody counts. */
void hot_keys_add(struct hot_keys *h, uint64_t table, uint64_t group, struct bytes key, bool write, uint64_t now_ms);
/* Append lists of `hot` messages, in no order: of keys, and of partitions, which have no key. */
void hot_keys_print(struct hot_keys *h, uint64_t table, uint64_t now_ms, struct buf *keys, struct buf *groups);

#endif
