/*
 * regions: the regions that a canary asks, the preferred one first, and the connections of one thread to them.
 * Does not: choose a region (failover.h).
 */
#ifndef CANARY_REGIONS_H
#define CANARY_REGIONS_H

#include "client/client.h"
#include "home/cluster.h"
#include "failover.h"

struct regions_options {
	const char *home, *region, *profile;
	struct opt_list endpoints; /* of the preferred region; none: that of the home */
	struct opt_list others;    /* REGION, which is a peer of the home, or REGION=URL[,URL..] */
	bool peers;                /* all peers of the home follow */
};

struct regions_one {
	char *name;
	char *profile, *cacert;    /* may be NULL */
	struct cluster_addrs urls; /* used round-robin; none: that of the home */
};

struct regions { /* owns its strings, except for home */
	const char *home;
	struct regions_one v[FAILOVER_REGIONS_MAX];
	unsigned n;
};

/* False: *why says which option is wrong.  Call regions_fini in either case. */
bool regions_init(struct regions *r, const struct regions_options *o, const struct cluster *cluster, struct buf *why);
void regions_fini(struct regions *r);

struct regions_clients { /* zeroed, but for `regions` */
	const struct regions *regions;
	struct client *client[FAILOVER_REGIONS_MAX];
	uint64_t uses[FAILOVER_REGIONS_MAX];
	char *found; /* the home's last known endpoint; a cluster that is down has none */
};

/*
 * The client for the next request to a region; it makes one attempt.  It is valid until the next call for that region.
 * Returns 0, or an exit code and NULL after logging why.  If the home has had no endpoint so far and there are other
 * regions, it returns 0 and NULL.
 */
int regions_client(struct regions_clients *c, unsigned region, uint64_t timeout_ms, struct client **out);
void regions_clients_fini(struct regions_clients *c);

#endif
