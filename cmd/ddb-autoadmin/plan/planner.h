/*
 * planner: decides which leaderships and replicas move, and which partitions are split for their heat.  It is a pure
 * function of a description of the cluster, so a simulation of a thousand nodes runs all of the policy.
 * Source: cmd/ddb-autoadmin/balance/DESIGN, Balancing.
 * Does not: drain nodes, heal groups, or carry out a step (balance/).
 *
 * Pressure and heat are in millionths of a saturated node.  Times are monotonic milliseconds, and more than 0.
 */
#ifndef AUTOADMIN_PLANNER_H
#define AUTOADMIN_PLANNER_H

#include <stddef.h>
#include <stdint.h>

#include "proto/paxos.h"

#define PLANNER_LEFT_MAX 5       /* nodes that a partition remembers having left */
#define PLANNER_MOVES_OF_NODE 2  /* replicas that move to or from one node at the same time */
#define PLANNER_MEMORY_MS 300000 /* a partition keeps away from a node that it has left; then its memory is of no use */

enum planner_shuns { PLANNER_SHUNS_HOT = 1, PLANNER_SHUNS_FULL = 2 };

/*
 * What a plan has to know of earlier ones.  The caller keeps these, and passes them in again.  Zeroed is a valid
 * beginning.  Both parts of a split partition begin anew.
 */
struct planner_memory {
	uint64_t planned_at;
	uint64_t round_until; /* a round of balancing lasts until then */
};

struct planner_node_memory {
	uint64_t warm_since, hot_since; /* 0: the node is not */
	uint64_t excess, lack;          /* pressure above hot and below cold, summed over the recent milliseconds */
	uint64_t shed_at;               /* when a replica was last moving while its disk was nearly full */
};

struct planner_partition_memory {
	uint64_t moved_at;               /* 0: never */
	uint32_t left[PLANNER_LEFT_MAX]; /* ids of the nodes that it has left since it last stayed for long */
	uint8_t nleft;
	bool rests; /* its last step was not for PLANNER_COUNT */
};

struct planner_node {
	uint32_t id;                     /* not 0 */
	uint16_t zone;                   /* below planner_cluster.nzones */
	uint16_t host;                   /* nodes with the same one share a disk; 0: it has no known sibling */
	bool usable;                     /* it is up, and may get replicas */
	bool may_lead;                   /* it would not give up a leadership at once */
	bool measured;                   /* it reports its pressure */
	uint32_t moves;                  /* replicas that are on their way to it or from it */
	uint64_t disk_bytes, free_bytes; /* disk_bytes 0: unknown */
	struct planner_node_memory memory;

	/* Set by the plan. */
	uint32_t pressure_before; /* the heat of all its replicas */
	uint32_t pressure;        /* the same after the plan's steps */
	uint32_t replicas, leads; /* after the plan's steps */
};

/* A partition whose replica or leadership is moving is described as it will be afterwards. */
struct planner_partition {
	uint16_t member[PX_MEMBERS_MAX]; /* indexes of nodes, each of another zone */
	uint8_t nmembers;
	uint8_t leader;  /* index into member; nmembers: there is none */
	bool settled;    /* it has a leader, and nothing of it is moving */
	bool degraded;   /* only its leadership may move: a member is away, or not complete */
	bool splittable; /* a split would halve its heat, and is allowed now */
	bool to_part;    /* it came from a split, and is to leave the leader of its parent */
	/* what it costs the node of its leader, and that of each follower: no more */
	uint32_t leader_heat, follower_heat;
	uint64_t bytes;
	struct planner_partition_memory memory;
};

struct planner_cluster {
	struct planner_node *node;
	size_t nnodes, nzones;
	struct planner_partition *partition;
	size_t npartitions;
	uint32_t moves;  /* replicas that are moving */
	uint32_t splits; /* how many may begin */
	/*
	 * a node is hot for this long before one of its partitions is split; if that is short, it also sheds heat
	 * sooner
	 */
	uint64_t split_ms;
	bool only_parts; /* make no steps but those of PLANNER_PART */
	bool at_once;    /* an operator asks: wait for nothing, and plan beyond the budget of moves */
	struct planner_memory memory;

	uint32_t mean; /* set by the plan: the pressure of the usable nodes that are measured */
};

enum planner_action {
	PLANNER_LEAD,  /* the leadership moves from `from` to the member `to` */
	PLANNER_MOVE,  /* the replica on `from` moves to `to`, in the same zone */
	PLANNER_SPLIT, /* the partition is split; `to` could take a half from `from` */
};

enum planner_reason {
	PLANNER_HEAT,  /* the node `relieved` has too much pressure */
	PLANNER_PART,  /* the parts of a split are on the same node */
	PLANNER_SPACE, /* the disk of `from` is nearly full */
	PLANNER_COUNT, /* `from` has more replicas or leaderships than `to` */
	PLANNER_DRAIN, /* `from` is draining or lost; such steps are not the planner's own */
	PLANNER_ZONE,  /* the group has another member in the zone of `from`; nor are these */
};

struct planner_step {
	enum planner_action action;
	enum planner_reason reason;
	uint32_t partition; /* index */
	uint16_t from, to;  /* indexes of nodes */
	bool leads;         /* `to` leads afterwards */
	uint16_t relieved;  /* `from`; or the former leader, if a follower's replica moves and then takes over */
	uint32_t pressure;  /* of `relieved`, before this step */
};

/*
 * Write at most `max` steps, and return their number.  A partition has at most one.  Afterwards c describes the cluster
 * with the moves done; the memory of a partition changes only if it has a step.
 */
size_t planner_plan(struct planner_cluster *c, uint64_t now, struct planner_step *steps, size_t max);

/* So many bytes are on their way to this node.  Its siblings may get replicas at the same time, but not that room. */
void planner_space_reserve(struct planner_cluster *c, uint16_t node, uint64_t bytes);

uint32_t planner_transfers_max(uint64_t replicas); /* leaderships that such a node gives up in one pass */
uint32_t planner_moves_max(size_t nodes);          /* replicas that move at the same time in a cluster of this size */
/* How much new replicas should avoid n: a sum of enum planner_shuns, by its disk and n->pressure. */
unsigned planner_shuns(const struct planner_node *n, uint32_t mean);

#endif
