/*
 * sync: one run of ddb sync, which all modules of this folder work on.
 * Their functions that return int return 0, or an exit code after logging why.
 */
#ifndef SYNC_SYNC_H
#define SYNC_SYNC_H

#include "base/clock.h"
#include "base/signals.h"
#include "remote/data.h"
#include "sync_files.h"
#include "sync_item.h"
#include "sync_pace.h"
#include "sync_workers.h"

struct sync_opts {
	struct client_opts server[SYNC_SIDES];
	const char *state;
	bool check, verify, cut_over, back, status, strays;
	bool enable, overwrite, once, repair, disable_stream, json, quiet;
	uint64_t read_units, parallel, settle_ms, timeout_ms;
};

struct sync {
	struct sync_opts o;
	struct sync_state state;
	struct sync_files files;
	struct data control[SYNC_SIDES]; /* for the requests of the main thread */
	struct sync_workers *workers;
	struct signals stop;
	uint64_t stop_ms; /* when the signal came */
	uint64_t end_ms;  /* of sync_turns_for */
	bool read_only;   /* --verify alone: the streams are not read, and nothing is written */
	bool beside_sync; /* and another process runs with the same state */
	bool may_repair;  /* a gap in a stream is mended by a new position, once */

	/* scans */
	struct sync_pace pace;
	size_t segment; /* where the next turn begins */
	struct sync_items suspects;
	uint64_t different, undecided; /* keys that were reported */
	uint64_t refusals;             /* of this run */

	/* streams */
	uint64_t passed_ms;   /* wall time; the changes before it are applied, as far as the API lets one tell */
	uint64_t goal_ms;     /* the next value of passed_ms; 0: none is asked for */
	uint64_t wanted_ms;   /* wall time; passed_ms has to exceed it */
	uint64_t busy_ms;     /* when a goal was set, a change applied, or a page scanned last */
	uint64_t identity_ms; /* when the TableIds are checked again */
	size_t watched;       /* the table whose tags are checked next, modulo their number */
	bool streams_lost;    /* a cut-over has disabled them, and could not read them to their end */
	uint64_t writes;      /* changes that were applied, without expiries */
	const struct sync_table *written; /* of the last of them */

	struct {
		uint64_t drawn_ms, logged_ms, rate_ms;
		uint64_t items, milliunits; /* the totals at rate_ms */
		uint64_t item_rate, unit_rate;
		uint64_t journal_at, journal_end; /* while a cut-over compares its keys */
		enum sync_phase phase;
		bool terminal;
	} shown;
};

static inline uint64_t sync_wall_ms(void)
{
	return clock_wall_us() / 1000;
}

#define SYNC_FOREACH_TABLE(s, t) \
	for (struct sync_table *t = (s)->state.tables; t < (s)->state.tables + (s)->state.tables_n; t++)

#endif
