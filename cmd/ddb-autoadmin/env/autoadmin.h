/*
 * autoadmin: its host, the present time, and the state of each module.  core.c allocates all of it.
 * The structs of the modules are only named here, so a file can use a module's state only if it includes that module.
 */
#ifndef AUTOADMIN_AUTOADMIN_H
#define AUTOADMIN_AUTOADMIN_H

#include "env/env.h"
#include "item/item_build.h"
#include "proto/admin.h"

#define AUTOADMIN_REST_MS_MAX 5000 /* no change in the cluster goes unnoticed for longer */

struct autoadmin {
	struct core_env env;
	struct core_options options;
	uint64_t now;            /* monotonic milliseconds, as of the host's last call */
	bool stopping;           /* core_free is running: the host must not be called */
	struct item_build build; /* scratch space for one item at a time */

	struct peers *peers;
	struct replies *replies;
	struct nodes *nodes;
	struct replicas *replicas;
	struct catalogue *catalogue;
	struct lease *lease;
	struct changes *changes;
	struct state *state;
	struct split_rows *split_rows;
	struct events *events;
	struct events_watch *events_watch;
	struct consumption *consumption;
	struct events_limits *events_limits;
	struct troubles *troubles;
	struct failures *failures;
	struct jobs *jobs;
	struct journal *journal;
	struct level *level;
	struct archive_lease *archive_lease;
	struct records *records;
	struct readers *readers;
	struct push *push;
	struct awaits *awaits;
	struct groups *groups;
	struct discovery *discovery;
	struct reconcile *reconcile;
	struct log_replicas *log_replicas;
	struct moves *moves;
	struct rebalance *rebalance;
	struct splits *splits;
	struct warm_splits *warm_splits;
	struct hot_splits *hot_splits;
	struct progress *progress;
	struct links *links;
	struct relays *relays;
	struct targets *targets;
	struct scaler *scaler;
	struct hosts *hosts;
	struct tokens *tokens;
	struct timeline_row *timeline_row;
	struct settings_row *settings_row;
	struct settings_drift *settings_drift;
};

static inline uint64_t autoadmin_wall_ms(const struct autoadmin *a)
{
	return a->env.wall_us(a->env.ctx) / 1000;
}

static inline uint64_t autoadmin_cpu_ms(const struct autoadmin *a)
{
	return a->env.cpu_ms(a->env.ctx);
}

/* A pass over thousands of groups must not take a whole core, so a pause of `times` its CPU time follows it. */
static inline uint64_t autoadmin_rest_ms(uint64_t took_ms, uint64_t times)
{
	return took_ms * times < AUTOADMIN_REST_MS_MAX ? took_ms * times : AUTOADMIN_REST_MS_MAX;
}

#endif
