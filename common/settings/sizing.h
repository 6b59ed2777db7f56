/*
 * sizing: how many routers, memds and nodes a host runs, and how much memory and disk each of them gets.
 * Source: common/settings/DESIGN, Sizing.  Does no I/O; sizing_home.h gathers the facts.
 */
#ifndef COMMON_SETTINGS_SIZING_H
#define COMMON_SETTINGS_SIZING_H

#include <limits.h>

#include "os/resources.h"

#define SIZING_ROUTERS_MAX 64
#define SIZING_ROUTERS_PER_MEMDS 12
#define SIZING_MEMDS_MAX ((SIZING_ROUTERS_MAX - 1) / SIZING_ROUTERS_PER_MEMDS + 1)
#define SIZING_NODES_MAX 32 /* in each zone of a host */
#define SIZING_AUTO UINT_MAX
#define SIZING_BLOCKS_BYTES_MIN ((uint64_t)64 << 10)
#define SIZING_HTTP_BYTES_MIN ((uint64_t)64 << 20) /* for answers, and for requests: the largest ones must fit */

enum sizing_budget {
	SIZING_BLOCKS, /* of a node */
	SIZING_VECTORS,
	SIZING_ANSWERS, /* of a router */
	SIZING_REQUESTS,
	SIZING_BUDGETS,
};

struct sizing_host {
	struct resources resources;
	unsigned regions;                     /* that share the host, each with the same processes; 0 counts as 1 */
	unsigned zones;                       /* in which the host has nodes; 0 counts as 1 */
	unsigned nodes_now;                   /* in all these zones together; 0: the host is new */
	unsigned guests;                      /* routers of other hosts that use the memds of this one */
	bool in_memory;                       /* the files take memory, too */
	uint64_t disk_bytes, disk_free_bytes; /* of the home's file system; disk_bytes 0: unknown */
	/* The user's choices. */
	unsigned routers, nodes; /* a number, SIZING_AUTO, or 0: one router, and the nodes that there are */
	bool may_shrink;         /* `nodes` counts even if the host has more */
	struct {
		bool given;
		uint64_t bytes;
	} budget[SIZING_BUDGETS];
};

struct sizing_disk {
	unsigned nodes;       /* that share the disk, or soon will */
	uint64_t limit_bytes; /* caps a node's default for change logs, and that for unarchived log */
};

struct sizing {
	unsigned routers, memds;        /* wanted; at least 1 */
	unsigned nodes;                 /* wanted in each zone; at least 1 */
	bool keeps_nodes;               /* no node is to be added or removed, even if the zones differ */
	uint64_t bytes[SIZING_BUDGETS]; /* of each process, with the nodes that the host has now */
	uint64_t total_bytes;           /* of all budgets of all processes */
	struct sizing_disk disk;
};

/*
 * total_bytes is at most three quarters of the memory, unless a budget is given, or a quarter of the memory is less
 * than the minimum of the routers.
 */
struct sizing sizing_derive(const struct sizing_host *h);

#endif
