/*
 * scrape: the metrics of all processes of the cluster and of the canary, for as many as want to read them.
 * A thread asks every few seconds, so what it costs the cluster does not depend on who looks.
 */
#ifndef CANARY_SCRAPE_H
#define CANARY_SCRAPE_H

#include "canary.h"
#include "cluster/cluster.h"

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
