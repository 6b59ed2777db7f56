/*
 * sync: one run of ddb sync, which all modules of this folder work on.
 * Their functions that return int return 0, or an exit code after logging why.
 */
#ifndef SYNC_SYNC_H
#define SYNC_SYNC_H

#include "base/clock.h"
#include "base/signals.h"
#include "cli/meter.h"
#include "core/sync_forecast.h"
#include "core/sync_item.h"
#include "core/sync_pace.h"
#include "core/sync_writes.h"
#include "remote/data.h"
#include "sync_files.h"
#include "sync_workers.h"

struct sync_opts {
	struct client_opts server[SYNC_SIDES];
	const char *state;
	bool check, verify, cut_over, back, status, strays;
	bool enable, overwrite, once, repair, disable_stream, json, quiet;
	uint64_t read_units, parallel, readers, settle_ms, timeout_ms;
};

struct sync {
	struct sync_opts o;
	struct sync_state state;
	struct sync_files files;
	struct data control[SYNC_SIDES]; /* for the requests of the main thread */
	struct sync_workers *workers;
	struct signals stop;
	uint64_t stop_ms;    /* when the signal came */
	bool read_only;      /* --verify alone: the streams are not read, and nothing is written */
	bool beside_sync;    /* and another process runs with the same state */
	bool may_repair;     /* a gap in a stream is mended by a new position, once */
	bool saves_replaced; /* a repair first saves the item of the target */

	/* scans */
	struct sync_pace pace;
	size_t segment; /* where the next turn begins */
	struct sync_items suspects;
	uint64_t different, undecided; /* keys that were reported */
	uint64_t refusals;             /* of this run */

	/* streams */
	uint64_t passed_ms; /* wall time; the changes before it are applied, as far as the API lets one tell */
	uint64_t goal_ms;   /* the next value of passed_ms; 0: none is asked for */
	uint64_t wanted_ms; /* wall time; passed_ms has to exceed it */
	uint64_t busy_ms;   /* when a goal was set or came nearer, a change was applied, or a page scanned */
	uint64_t goal_pages,
		goal_pages_all; /* the most empty pages that have counted for the goal, and those it needs */
	uint64_t identity_ms;   /* when the TableIds are checked again */
	uint64_t review_ms;     /* when the targets are searched for obstacles again */
	bool streams_lost;      /* a cut-over has disabled them, and could not read them to their end */
	uint64_t writes;        /* changes that were applied, without expiries */
	struct sync_latency latency[SYNC_SIDES];

	struct { /* the last sign that the tables are not at rest */
		uint64_t count, ms;
		const struct sync_table *table; /* NULL: no writer is known */
		enum sync_side side;
	} change;

	struct { /* of a cut-over */
		uint64_t began_wall_ms;
		uint64_t waiting_ms; /* since then it has waited for the writers, and not for a backlog */
		uint64_t step_ms;    /* when its last look at the streams, or at their end, began */
		bool warned;         /* of a writer */
	} cut_over;

	struct { /* sync_watch.h */
		struct sync_writes own;
		struct sync_items differing; /* suspects among the keys of the journal that were read */
		uint64_t written, compared;  /* by this process */
		uint64_t wanted;             /* `compared` has to reach it */
	} watch;

	struct {                       /* sync_owner.h */
		pthread_mutex_t mutex; /* guards the tables' leases */
		uint64_t claim;        /* of this process */
		uint64_t previous;     /* the latest claim that it has found */
		uint64_t alone_ms;     /* when the leases of earlier claims have ended */
		size_t next;           /* the table whose tags are checked next, modulo their number */
	} owner;

	struct {
		uint64_t drawn_ms, logged_ms, rate_ms;
		uint64_t items, milliunits; /* the totals at rate_ms */
		uint64_t item_rate, unit_rate;
		struct meter meter;
		const struct sync_table *table; /* of the meter */
		enum sync_phase phase;
		uint64_t readiness_ms; /* when that is looked at again */
		bool ready, told_readiness;
		bool terminal;
	} shown;
};

static inline uint64_t sync_wall_ms(void)
{
	return clock_wall_us() / 1000;
}

static inline void sync_note_change(struct sync *s, const struct sync_table *t, enum sync_side side)
{
	s->change.count++;
	s->change.ms = clock_ms();
	s->change.table = t;
	s->change.side = side;
}

#define SYNC_FOREACH_TABLE(s, t) \
	for (struct sync_table *t = (s)->state.tables; t < (s)->state.tables + (s)->state.tables_n; t++)

#endif
