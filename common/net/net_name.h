/*
 * net_name: what the names of hosts stand for, looked up again and again without blocking the loop.
 * A container keeps its name and changes its address, and its name is unknown while it is down.  So a name is looked up
 * whenever it is dialled, unless that was done within NET_NAME_FRESH_MS.  The last address stays in use if the look-up
 * fails or takes more than NET_NAME_WAIT_MS: the cluster outlives its name server.
 * Each look-up has a short-lived thread.  libuv's pool is not used, because a process cannot exit while that waits.
 */
#ifndef COMMON_NET_NET_NAME_H
#define COMMON_NET_NET_NAME_H

#include <stdint.h>

#include "net/net_addr.h"

#define NET_NAME_FRESH_MS 1000
#define NET_NAME_WAIT_MS 200
#define NET_NAME_UNUSED_MS 3600000 /* then a name is forgotten */

struct net_name; /* a list; NULL is the empty one */

enum net_name_result { NET_NAME_KNOWN, NET_NAME_PENDING, NET_NAME_UNKNOWN };

/* Set a->sock from a->host and a->port.  PENDING: ask again soon.  UNKNOWN: *why is a constant. */
enum net_name_result net_name_find(struct net_name **list, struct net_addr *a, uint64_t now_ms, const char **why);
void net_name_free(struct net_name *list); /* does not wait for look-ups */

#endif
