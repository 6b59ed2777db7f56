/* events_limits: asks ddb-gac which tables are throttled, and records that.  No request waits for it. */
#ifndef AUTOADMIN_EVENTS_LIMITS_H
#define AUTOADMIN_EVENTS_LIMITS_H

#include "env/peer.h"

struct events_limits {
	struct peer *gac;               /* NULL: the cluster has none */
	struct events_limit *throttled; /* uthash */
	uint64_t ask_at;
	bool known; /* gac has answered once; what was throttled before that is not news */
};

void events_limits_follow(struct aa *a, const struct cluster_addrs *gac); /* at the start, and after a change */
void events_limits_tick(struct aa *a);
void events_limits_free(struct aa *a);

#endif
