/* limits_scaling: the scalable targets (data/scalable.h) for ddb limits: reads them from autoadmin, and sets them. */
#ifndef ADMIN_STATUS_LIMITS_SCALING_H
#define ADMIN_STATUS_LIMITS_SCALING_H

#include "calls/rpc.h"
#include "data/scalable.h"

struct limits_scaling_target {
	struct scalable_key key; /* first, so that a key can stand for a target in a search */
	struct bytes record;     /* owned */
};

struct limits_scaling {
	struct rpc *rpc;
	const struct cluster *cluster;
	struct limits_scaling_target *v; /* ascending by key, after limits_scaling_read */
	size_t n;
};

struct limits_scaling_wish { /* zeroed: off */
	uint64_t min, max;
	uint64_t percent; /* 0: as it is, or the default */
};

bool limits_scaling_parse(struct limits_scaling_wish *out, const char *text); /* "MIN:MAX[:PERCENT]" or "off" */

/* Both return 0, or an exit code after logging why.  table: NULL for all.  Read once; a setting updates that. */
int limits_scaling_read(struct limits_scaling *s, const char *table, uint64_t patience_ms);
int limits_scaling_set(struct limits_scaling *s, const struct scalable_key *k, const struct limits_scaling_wish *wish);

/* The record of the target with this key, which may be that of an earlier table of the name; empty: there is none. */
struct bytes limits_scaling_find(const struct limits_scaling *s, const struct scalable_key *k);
void limits_scaling_fini(struct limits_scaling *s);

#endif
