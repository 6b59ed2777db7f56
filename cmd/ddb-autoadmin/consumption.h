/* consumption: asks ddb-gac what the limits consume and refuse, for events and auto scaling. */
#ifndef AUTOADMIN_CONSUMPTION_H
#define AUTOADMIN_CONSUMPTION_H

#include "env/peer.h"

struct consumption {
	struct peer *gac; /* NULL: the cluster has none */
	uint64_t asked_at;
	bool asking;
};

void consumption_follow(struct autoadmin *a, const struct cluster_addrs *gac); /* at the start, and after a change */
void consumption_tick(struct autoadmin *a);

#endif
