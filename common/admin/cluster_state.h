/*
 * cluster_state: autoadmin's answer to "status", parsed from its JSON into a struct.
 * autoadmin may be of another version.  Unknown members are ignored, and a missing one is 0, false or "-".
 */
#ifndef COMMON_ADMIN_CLUSTER_STATE_H
#define COMMON_ADMIN_CLUSTER_STATE_H

#include "calls/rpc.h"
#include "safety/safety.h"

#define CLUSTER_STATE_DEPTH_MAX 64                   /* of the JSON */
#define CLUSTER_STATE_BYTES_MAX ((size_t)2000 << 20) /* of the JSON: 1 KB for each partition that ddb-memds holds */

struct cluster_state_node {
	char *name, *zone;
	char *wanted; /* what the operator has asked for: "active", "draining" */
	bool up;
	uint64_t replicas, leaders;
	uint64_t to_move;   /* replicas that must still leave the node */
	bool is_unreported; /* autoadmin has had no report from it, so `replicas` is unknown */
	uint64_t level;     /* the highest format level that it supports; 0: unknown */
};

struct cluster_state_replica {
	char *node;
	uint64_t lacks;   /* enum safety_lack */
	uint64_t accepts; /* enum safety_service */
	bool up, leads;
	bool voting;        /* false: it is joining, or about to leave */
	uint64_t committed; /* the last slot that it knows to be chosen */
	uint64_t log_begins;
};

/* A partition of a table, of a global index, or the catalogue. */
struct cluster_state_partition {
	struct cluster_state_replica *replicas;
	size_t replicas_n;
	uint64_t members; /* also those that have reported no replica; 0: autoadmin does not say */
};

struct cluster_state_drain { /* one that does not get on */
	char *node, *why;
};

struct cluster_state_trouble {
	char *kind, *source, *text; /* as in calls/trouble.h */
};

struct cluster_state {          /* zeroed is empty; all strings and arrays are owned */
	struct buf json;        /* what was parsed */
	bool active;            /* false: the answer is from a standby, which knows only its cluster file */
	bool balancing;         /* false: it was switched off; true if autoadmin does not say */
	uint64_t level;         /* the cluster's format level; 0: autoadmin is older than format levels */
	uint64_t creator_level; /* that of the version which has made the cluster; 0: not known */
	char *policy_mode;      /* "enforce" or "log"; NULL: it was never set */
	struct cluster_state_node *nodes;
	struct cluster_state_partition *partitions;
	struct cluster_state_trouble *troubles;
	char **tables; /* their names */
	struct cluster_state_drain *stalled;
	char **lost; /* the addresses of nodes that were removed as lost */
	size_t nodes_n, partitions_n, troubles_n, tables_n, stalled_n, lost_n;
	char *redundancy;       /* why data has fewer than three replicas, if that is no trouble; else NULL */
	char *archive_note;     /* about a predecessor; or NULL */
	char *loss_time, *loss; /* of the newest event that reports a loss, within a day; or NULL */
	uint64_t leaderless;    /* partitions; 0 if autoadmin does not say */
	uint64_t losses;        /* how many such events there are */
};

/* Both replace *s, which must be empty or parsed, and leave it empty on failure. */
bool cluster_state_parse(struct cluster_state *s, struct bytes json); /* false: it is not a JSON object */
/* Ask the active autoadmin.  Returns 0, or an exit code after logging that none answered within 10 s. */
int cluster_state_fetch(struct cluster_state *s, struct rpc *l, const struct cluster *c);
/* Add the tables to a report that came with `more`.  False: a page did not come, and *s is empty. */
bool cluster_state_add_tables(struct cluster_state *s, struct rpc *l, const struct cluster *c);

void cluster_state_fini(struct cluster_state *s); /* leaves *s empty */

const struct cluster_state_node *cluster_state_node(const struct cluster_state *s, const char *name); /* or NULL */
const char *cluster_state_stalled(const struct cluster_state *s, const char *node); /* why its drain is; or NULL */

/* A node is up as soon as autoadmin has connected to it, but new tables pass it over until its first report arrives. */
bool cluster_state_node_is_ready(const struct cluster_state_node *n);

#endif
