/*
 * host_impl: what the files of host share.  Private to them.
 *   host.c       the event loop, the messages, the start
 *   host_core.c  opens the log, the store and the core, and answers the core's calls
 */
#ifndef NODE_HOST_IMPL_H
#define NODE_HOST_IMPL_H

#include "base/clock.h"
#include "batching.h"
#include "disk/lsm/lsm.h"
#include "disk/room.h"
#include "disk/wal/wal_disk.h"
#include "encryption.h"
#include "host.h"
#include "leisure.h"
#include "map_push.h"
#include "node_metrics.h"
#include "notices.h"
#include "others.h"
#include "usage.h"
#include "wakeup.h"

struct host {
	struct daemon *d;
	struct node *node;
	struct node_env env;
	struct wal_disk *disk;
	struct room room;
	uint64_t flush_at;         /* when a full disk may cause the next flush */
	double quota;              /* as in pressure_totals */
	uint64_t quota_at;         /* when to read it again */
	uint64_t tidy_at, shrinks; /* when to reclaim space next; log_trim_shrinks as of the last time */
	struct {
		/* time of the last check, and the loop's total idle time then */
		uint64_t from, idle_us;
	} rest;
	struct batching batching;
	struct lsm *stores;
	struct encryption *encryption;
	struct identity *identity;
	uint32_t level; /* that the cluster file is known to have */
	struct net_server *server;
	struct others others;
	struct notices notices;
	struct usage usage;
	struct map_push map_push;
	uint32_t incarnation;
	uint64_t overdue_us, stalled_us;
	struct {
		uint64_t look_at, probe_at;
		uint64_t syncs; /* as of the last look */
	} stalls;
	struct node_metrics metrics;
	uint64_t seed[2];
	char boot_id[CLOCK_BOOT_ID_MAX];
	struct wakeup wal_done, store_done;
	struct leisure leisure;
	uint64_t synced_us; /* how long the loop has waited for its own syncs, in all */
	uv_prepare_t turn;
	uv_idle_t awake; /* active while work is left, so that the loop polls without waiting */
	uv_timer_t tick;
	uint64_t tick_at; /* when that timer fires, if it is set */
	bool stopping;
};

/* False after logging why; id is given up if the log has lost records.  host_core_close follows in any case. */
bool host_core_open(struct host *h, struct identity *id, const struct host_options *o);
void host_core_close(struct host *h);
/* level is in the cluster file, so no earlier version starts here. */
void host_core_allow_formats(struct host *h, uint32_t level);

#endif
