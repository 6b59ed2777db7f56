/* stats: the metrics of ddb-hostd, in memory that all its processes share. */
#ifndef HOSTD_STATS_H
#define HOSTD_STATS_H

#include "base/metrics.h"
#include "proto/process_state.h"

struct stats {
	/* of the listening process */
	struct metrics_count served, turned_away;
	struct metrics_gauge clients, stalled_s;
	uint64_t rounds_seen;
	/* of those that answer */
	struct metrics_count admitted, refused;
	/* of the follower */
	struct metrics_count answered, unanswered; /* rounds, by what autoadmin did */
	struct metrics_count rounds;
	struct metrics_gauge hosts;
};

struct stats *stats_new(void); /* NULL after logging why */
void stats_free(struct stats *s);
void stats_second(struct stats *s); /* the listening process calls it once a second */
void stats_print(void *arg, struct buf *out, struct process_state *state); /* as for net_on_metrics */

#endif
