/*
 * hot_keys: finds the keys and partitions with the most requests in the last seconds.
 *
 * Each table has HOT_KEYS_KEYS counters for keys.  A key without a counter gets a free one.  If none is free, every
 * counter is decremented, and those that reach zero become free.  So a key that gets more than one in HOT_KEYS_KEYS
 * requests has a counter.  Counts are halved every HOT_KEYS_HALF_MS.
 * Source: Misra and Gries, "Finding repeated elements", 1982.
 * Does not: read a clock, know what a key means.
 */
#ifndef ROUTER_ROUTE_HOT_KEYS_H
#define ROUTER_ROUTE_HOT_KEYS_H

#include "proto/msg.h"

#define HOT_KEYS_KEYS 128    /* of a table */
#define HOT_KEYS_TABLES 1024 /* a further table takes the place of a cold one */
#define HOT_KEYS_HALF_MS 5000

struct hot_keys;

struct hot_keys *hot_keys_new(void);
void hot_keys_free(struct hot_keys *h); /* NULL is harmless */
/* Count a request for an item, or for a key range if key is empty.  Does nothing if h is NULL. */
void hot_keys_add(struct hot_keys *h, uint64_t table, uint64_t group, struct bytes key, bool write, uint64_t now_ms);
/* Append lists of `hot` messages, in no order: of keys, and of partitions, which have no key. */
void hot_keys_print(struct hot_keys *h, uint64_t table, uint64_t now_ms, struct buf *keys, struct buf *groups);
/* Set m->key and m->group.  False: the table has no recent requests. */
bool hot_keys_peak(struct hot_keys *h, uint64_t table, uint64_t now_ms, struct msg_hot_table *m);

#endif
