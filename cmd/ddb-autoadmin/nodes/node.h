/*
 * node: what autoadmin knows of the present incarnation of one node, and the predicates that all decisions share.
 * nodes.h has the set of them.
 */
#ifndef AUTOADMIN_NODE_H
#define AUTOADMIN_NODE_H

#include <sys/queue.h>
#include <uthash.h>

#include "env/peer.h"

#define NODE_INCARNATION_MAX 0xffffffu /* a ballot has 24 bits for its replica */
#define NODE_NEVER_JOINED 1            /* as attempt; real attempts are random numbers */
#define NODE_PRESSURE_MS 10000         /* a report of a node's pressure counts for this long */

/* What the operator wants.  The replicas of DRAINING and LOST nodes move elsewhere.  A node is LOST only while down. */
enum node_wanted { NODE_ACTIVE, NODE_DRAINING, NODE_LOST };

struct autoadmin_node {
	UT_hash_handle hh;
	struct autoadmin *a;
	struct peer *peer; /* NULL: the node was removed, or its address is malformed */

	/* As in the catalogue. */
	uint32_t number, incarnation;
	uint64_t attempt; /* the number with which it joined */
	enum node_wanted wanted;
	bool forced;  /* its drain does not wait for the archive */
	bool surplus; /* it is draining because its host is to have fewer nodes (host_size.h) */
	char *name, *zone, *addr;
	char *row_addr; /* if not NULL, the catalogue has this, and addr is where the node is dialled (addresses.h) */

	/* From its last status. */
	bool known;            /* it has sent one since it connected, so its reports are complete */
	bool silent;           /* it is connected, but did not answer the last request for one */
	bool sick, slow, full; /* its disk hangs; is so slow that others should lead; is full */
	uint64_t log_bytes;
	uint64_t stream_cut, damaged_files, repairing, repair_bytes; /* as in msg_node_state */
	LIST_HEAD(, replica_report) reports;                         /* one for each of its groups (replicas.c) */
	size_t nreports;
	struct {
		enum msg_standing is; /* this, witness and diverged: as in msg_node_state */
		uint32_t witness, diverged;
		uint64_t since;  /* when the first status with it arrived */
		uint64_t ask_at; /* the earliest time to look whether it can leave (standings.c) */
		bool noted;      /* `is` has become an event */
	} standing;
	uint64_t statuses; /* how many it has sent */

	unsigned commands; /* about groups, which it has not answered yet */
	struct {
		bool asking;
		bool excused;   /* the last request has timed out while this process stood still */
		bool continued; /* some pages of the answer have arrived */
		uint64_t asked_at, answered_at;
		uint64_t status_at;   /* when the last status that has arrived was requested */
		uint64_t asked_epoch; /* of the last request */
		uint64_t done_at;     /* of the last request; 0: ask again as soon as possible */
		uint64_t took_ms;     /* CPU time for working through the last status */
		/*
		 * A request is clean if no command was outstanding when it was sent.  A group that its answer lacks was
		 * not being created either.
		 */
		bool asked_clean;
		uint64_t clean_at;     /* when the newest answered clean request was sent */
		uint64_t list_version; /* of the list of nodes that it has */
	} poll;
	struct {
		unsigned sent, noted; /* the format level that it was told, and that it has stored; 0: none */
	} level;
	struct {
		bool asking, known;
		uint64_t ask_at;
		enum msg_clock_verdict verdict;
		int64_t ahead_us; /* of the time that the node goes by */
	} clock;
	struct {
		bool asking;
		uint64_t ask_at, answered_at;
		uint64_t answers;
		uint32_t now; /* as in msg_pressure_told */
		uint64_t disk_bytes, free_bytes;
		bool disk_low;
	} pressure;
	struct {
		bool away, seen; /* seen: up at some time in the life of this process */
		uint64_t away_at;
		int disk;
		bool disk_low;
		uint64_t stream_cut, stream_cut_at;
		uint64_t damaged_files, repair_bytes;
		bool version_asked; /* since it connected */
		char version[32];
	} noted; /* what the last events said (events_watch.c) */
	struct {
		uint64_t replicas, leads; /* moves that are under way count as done */
		unsigned moves;           /* of replicas to it or from it */
		unsigned drains;          /* snapshots of drains that it receives, or that only it can send */
		size_t growing;           /* groups that grow from it or to it, by replicas_copy_weight */
		unsigned transfers;       /* of leaderships that it gives up in this pass */
		uint64_t surplus;         /* replicas that are to move elsewhere */
		unsigned shunned;         /* why new replicas should avoid it: enum planner_shuns */
		uint16_t index;           /* among the planner's nodes */
	} load;                           /* as of the last pass of balancing */
	uint64_t healthy_at;              /* when it was last up with a working disk (log_replicas.c) */
	size_t filling;                   /* as load.growing, of log replicas that get their rows (log_replicas.c) */
	uint64_t copied_at;               /* when a copy to it or from it last advanced (stalls.c); 0: never */
	uint64_t up_at;                   /* when it was last up, as far as this epoch knows (node_admin.c) */
	uint64_t left_at;                 /* when its connection broke; 0: it is connected, or never was */
	bool kept;                        /* the host was given it for the cluster file (discovery.c) */
	bool marking;                     /* autoadmin's own change of `wanted` is on its way to the catalogue */
};

static inline const char *node_row_addr(const struct autoadmin_node *n)
{
	return n->row_addr != NULL ? n->row_addr : n->addr;
}

/* The name of its host, in a cluster that lists hosts.  In any other cluster this is the node's own name. */
static inline struct bytes node_host(const struct autoadmin_node *n)
{
	return cluster_host_name(n->name, n->addr);
}

static inline bool node_shares_host(const struct autoadmin_node *n, const struct autoadmin_node *with)
{
	return bytes_eq(node_host(n), node_host(with));
}

static inline bool node_has_joined(const struct autoadmin_node *n)
{
	return n->attempt != NODE_NEVER_JOINED;
}

static inline bool node_is_connected(const struct autoadmin_node *n)
{
	return peer_is_up(n->peer) && peer_incarnation(n->peer) == n->incarnation;
}

/* A process that is stopped keeps its connections, so a node is up only if it also answers. */
static inline bool node_is_up(const struct autoadmin_node *n)
{
	return node_is_connected(n) && !n->silent;
}

/* Its files are an older copy, or have another history, so it does not vote.  It is `sick`, too. */
static inline bool node_is_suspended(const struct autoadmin_node *n)
{
	return n->standing.is == MSG_STANDING_PUT_BACK || n->standing.is == MSG_STANDING_DIVERGED;
}

/* May n get a replica, of any group?  Until it has reported, nobody knows which groups it has, or if its disk works. */
static inline bool node_can_take_replica(const struct autoadmin_node *n)
{
	return node_is_up(n) && n->known && !n->sick && n->wanted == NODE_ACTIVE;
}

/* Such a node would give up any leadership at once. */
static inline bool node_shuns_leading(const struct autoadmin_node *n)
{
	return n->slow || n->full || n->clock.verdict == MSG_CLOCK_FAR;
}

/* Is its last report of its pressure recent? */
static inline bool node_has_pressure(const struct autoadmin_node *n)
{
	return n->pressure.answers > 0 && node_is_up(n) && n->a->now < n->pressure.answered_at + NODE_PRESSURE_MS;
}

#endif
