/*
 * scrape: collects the metrics of all processes of the cluster, and the canary's own, for /metrics.
 * A thread scrapes every few seconds, so the cost to the cluster does not depend on the number of readers.
 */
#ifndef CANARY_SCRAPE_H
#define CANARY_SCRAPE_H

#include "canary.h"
#include "home/cluster.h"

struct scrape {
	struct canary *canary;
	const struct cluster *cluster;
	pthread_t id;
	bool started;
	pthread_mutex_t lock;
	struct buf text; /* as Prometheus reads it */
};

void scrape_start(struct scrape *g, struct canary *c, const struct cluster *cluster); /* the canary has been started */
void scrape_stop(struct scrape *g);                                                   /* the canary has been stopped */
void scrape_read(struct scrape *g, struct buf *out);

#endif
