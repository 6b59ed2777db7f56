/*
 * gather: the metrics of all processes of the cluster and of the canary, for as many as want to read them.
 * A thread asks every few seconds, so what it costs the cluster does not depend on who looks.
 */
#ifndef CANARY_GATHER_H
#define CANARY_GATHER_H

#include "canary.h"
#include "cluster/cluster.h"

struct gather {
	struct canary *canary;
	const struct cluster *cluster;
	pthread_t id;
	bool started;
	pthread_mutex_t lock;
	struct buf text;                                 /* as Prometheus reads it */
};

void gather_start(struct gather *g, struct canary *c, const struct cluster *cluster);    /* the canary has been started */
void gather_stop(struct gather *g);                      /* the canary has been stopped */
void gather_read(struct gather *g, struct buf *out);

#endif
