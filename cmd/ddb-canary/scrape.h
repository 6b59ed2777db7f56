/* scrape: the canary's own metrics, for ddb-exporter, and those of the whole cluster, for the canary's /metrics. */
#ifndef CANARY_SCRAPE_H
#define CANARY_SCRAPE_H

#include "canary.h"
#include "home/cluster.h"
#include "proto/process_state.h"

struct scrape {
	struct canary *canary;
	const struct cluster *cluster;
};

void scrape_own(void *canary, struct buf *out, struct process_state *state); /* for net_on_metrics */
void scrape_all(void *scrape, struct buf *out);                              /* for struct metrics_page */

#endif
