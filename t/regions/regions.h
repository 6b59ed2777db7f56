/*
 * regions: three simulated regions around the real cores of ddb-relay, ddb-node and ddb-autoadmin, and memds's map.
 *
 *   main.c      the counts                              world.c     events, processes, the course of one seed
 *   net.c       messages and calls                      chaos.c     faults
 *   node.c      hosts a node, with disk and store       admin.c     hosts autoadmin and memds
 *   relay.c     hosts a relay
 *   client.c    writes and transactions                 operator.c  replicas, splits and settings
 *   history.c   oracle: checks each chosen entry        verdict.c   checks the regions after healing
 *   put_back.c  puts a region back from a copy
 *
 * Everything that happens follows from the seed.  Times are microseconds since the run began, but for those of
 * entries and wall clocks.
 */
#ifndef REGIONS_REGIONS_H
#define REGIONS_REGIONS_H

#include <inttypes.h>

#include "home/cluster.h"
#include "cmd/ddb-node/node.h"
#include "data/global.h"
#include "data/item_version.h"
#include "data/table.h"
#include "proto/msg.h"
#include "t/lib/agenda.h"
#include "t/lib/disk.h"

#define MS UINT64_C(1000)
#define SEC UINT64_C(1000000)
#define NEVER UINT64_MAX
#define WALL_US (1700000000 * SEC) /* what a right wall clock shows when the run begins */
#define AHEAD_US (10 * SEC)        /* a write that is further ahead of a region's clock must wait */

#define REGIONS 3
#define NODES_MAX 3
#define RELAYS_MAX 2
#define CLIENTS 2 /* in a region */
#define PROCESSES_MAX (REGIONS * (NODES_MAX + RELAYS_MAX + CLIENTS + 2) + 1)
#define KEYS 32
#define REPLICAS_MAX 32 /* that the table has in one run */
#define TABLE "notes"

/* What happens in a run.  A hundred runs must have some of each. */
/* clang-format off */
#define COUNTS(X)                                                                                                      \
	X(steps) X(simulated_ms) X(convergence_ms) X(peer_calls) X(failed_calls) X(late_messages) X(refusals)          \
	X(plain_writes) X(puts) X(equal_puts) X(deletes) X(expiries) X(shared_expiries) X(commits) X(stream_records)   \
	X(replicated) X(overruled) X(obsolete_rows) X(locked_rows) X(ahead_rows) X(moved_rows) X(fenced_writes)        \
	X(swept) X(watermarks) X(trimmed) X(scans) X(rescued) X(lost_writes) X(splits)                                 \
	X(cuts) X(one_way_cuts) X(long_cuts) X(far_clocks) X(full_disks)                                               \
	X(relay_deaths) X(relay_pauses) X(zombies) X(node_deaths) X(node_pauses) X(admin_deaths) X(admin_pauses)       \
	X(closed_writes) X(mutual_removals) X(last_copies) X(put_back) X(fetched_back)                                 \
	X(added) X(readded) X(deleted) X(detached) X(lost) X(returned) X(settings) X(rival_settings) X(keys_only)
/* clang-format on */

struct counts {
#define X(name) uint64_t name;
	COUNTS(X)
#undef X
};

/* --- events and processes ----------------------------------------------------------------------------------------- */

struct world;
struct process;

struct event {
	void (*happen)(struct world *w, const struct event *e);
	struct process *to; /* NULL: it concerns no process.  Else it waits for a pause, and is dropped after a death */
	uint64_t number;    /* for `happen` */
	unsigned type;      /* of a message, */
	struct bytes body;  /* which world_at copies */
	uint64_t at;
	uint32_t life;
};

struct process_kind { /* any function may be NULL */
	const char *name;
	void (*start)(struct process *p);
	void (*end)(struct process *p, enum crash how);
	void (*request)(struct process *p, uint64_t call, unsigned type, struct bytes body); /* call 0: no answer */
	void (*tick)(struct process *p);
	uint64_t (*flush)(struct process *p); /* after each event; returns when it wants its next tick */
};

struct process { /* the first member of each host */
	struct world *w;
	struct region *region;
	const struct process_kind *kind;
	unsigned id, index; /* among all processes; among those of its kind in the region */
	bool up;
	uint32_t life; /* rises with each start and each death */
	uint64_t paused_until, tick_at;
};

/* --- the table, as the oracle has seen it chosen ------------------------------------------------------------------ */

/* A client's write, or an expiry. */
struct write {
	struct write *earlier; /* of the same key */
	struct item_version version;
	struct bytes item; /* owned; empty: a delete */
	uint64_t time;     /* of its entry */
	/* Each has a bit for a replica.  Several may expire the same item. */
	uint32_t made, reached;
	uint32_t owed; /* it was ACTIVE or being deleted when it made the write, so it may not leave with it */
	uint32_t copied, forgotten; /* it had the write when its region was copied; it has lost it by being put back */
	bool swept;                 /* a member has dropped its tombstone */
	bool is_void;               /* it is none of the global table's, or a later plain write has replaced it */
};

/* One key in one replica. */
struct cell {
	struct write *top; /* the last that it has had; NULL: none, or deleted while the table was plain */
	uint64_t made_at;  /* the time of the entry in which this replica made that; 0: it came from a peer */
	bool locked, tombstone;
};

/* The table of one region, from its creation to its deletion. */
struct copy {
	struct region *region;
	unsigned index; /* in world.copy */
	uint32_t bit;
	uint64_t stream;    /* its label */
	struct table table; /* as the catalogue has it */
	struct global global;
	uint64_t joined;
	uint64_t gone_since[REPLICAS_MAX]; /* the IndexVersion from which on it knows that replica to be GONE; 0: not */
	bool leaving, lost;                /* an operator has asked for that */
	bool put_back;
	struct cell cell[KEYS];
	const struct copy *source;     /* the anchor when it was created, */
	const struct write *due[KEYS]; /* and what that had then */
};

/* --- the world ---------------------------------------------------------------------------------------------------- */

struct region {
	unsigned index;
	const char *name;
	struct cluster cluster;
	struct process *node[NODES_MAX], *relay[RELAYS_MAX], *admin, *memds;
	unsigned nodes, relays;
	struct copy *copy; /* NULL: it has no table */

	int64_t skew_us;                         /* of all its wall clocks */
	uint64_t far_us, far_until, wall_max_us; /* they are further ahead for a while; the most that they have shown */
	uint64_t cut_until[REGIONS];             /* its calls to that region fail */
	uint64_t overloaded_until, full_until;
	struct copy *copied;   /* the replica in the copy of its disks */
	struct copy *replaced; /* a later one, which was lost when that copy was put back */
	uint64_t called_at; /* when it last called a peer */
};

struct knobs {                 /* rolled for each seed */
	uint64_t far_delay_us; /* between regions */
	unsigned late_permille;
	uint64_t think_us, fault_us, operate_us;
	unsigned removals; /* of replicas, at most */
	uint64_t horizon_ms, poll_ms;
	uint32_t page_bytes, pad_bytes;
	bool keys_only;
	bool puts_back; /* then only the copied replica may be removed, and no clock is far ahead */
	struct node_options node;
};

struct world {
	uint64_t seed, now, steps, hash;
	bool trace, over;
	struct dice dice;
	struct agenda agenda;
	struct knobs k;
	uint64_t heal_at; /* every fault ends by then, and clients and operators stop */

	struct region region[REGIONS];
	struct process *process[PROCESSES_MAX];
	unsigned processes;
	struct process *operator;
	struct net *net;

	struct item_build build;
	struct key_hasher *hasher;
	struct buf key[KEYS];

	struct history *history;
	struct copy *copy[REPLICAS_MAX];
	unsigned copies;
	/*
	 * The one replica that operators leave alone at the moment.  Its members are the table's, so the oracle can
	 * tell them from regions that have been given up and do not know it.
	 */
	struct copy *anchor;
	bool all_leave;             /* the anchor is being removed, too; if it goes, another member takes its place */
	struct write *writes[KEYS]; /* the latest */
	uint64_t changed_at;        /* when a member last made a write, or changed its definition */
	uint64_t latest_time;       /* of all entries */
	struct counts count;
};

/* --- world.c */
void world_run(struct world *w, uint64_t seed); /* w is zeroed but for `trace` */
void world_free(struct world *w);
void world_at(struct world *w, uint64_t at, struct event e);
uint64_t world_below(struct world *w, uint64_t n);
bool world_chance(struct world *w, unsigned permille);
uint64_t world_until(const struct world *w, uint64_t us); /* the end of a fault that is to last so long */
uint64_t world_wall_us(struct world *w, struct region *r);
struct region *world_region(struct world *w, struct bytes name); /* NULL: there is none */
/* The item for a plain JSON object, in which ' stands for ".  It is valid until the next call. */
struct bytes world_item(struct world *w, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void world_say(const struct world *w, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void world_fail(const char *fmt, ...) __attribute__((format(printf, 1, 2), noreturn));

/* Allocates a host of that size, which begins with the process.  It starts soon. */
struct process *process_new(struct world *w, struct region *r, const struct process_kind *kind, unsigned index,
                            size_t host_bytes);
void process_kill(struct process *p, enum crash how, uint64_t restart_at);

/* --- net.c */
struct net_call {
	unsigned type;
	struct bytes body;
	uint64_t timeout_us;
	/* Called once, unless the caller dies.  type 0: no answer came.  May be NULL. */
	void (*done)(struct process *caller, uint64_t tag, unsigned type, struct bytes body);
	uint64_t tag;
	bool may_be_late; /* it, or its answer; other messages between two processes keep their order */
};

void net_init(struct world *w);
void net_fini(struct world *w);
void net_send(struct process *from, struct process *to, unsigned type, struct bytes body);
void net_call(struct process *from, struct process *to, const struct net_call *c);
void net_answer(struct process *p, uint64_t call, unsigned type, struct bytes body);
const struct process *net_caller(const struct world *w, uint64_t call);
void net_died(struct process *p); /* the calls to it fail */

/* --- chaos.c */
void chaos_init(struct world *w); /* rolls the knobs, and plans the faults */
void chaos_cut(struct world *w, struct region *from, struct region *to, uint64_t us);
void chaos_pause_relay(struct region *r, uint64_t us); /* the active one */

/* --- put_back.c */
void put_back_init(struct world *w);
void put_back_trust_peers(struct process *relay); /* plays `ddb-scrub --trust`, for which the relay has asked */
void put_back_remove_lost(struct process *relay); /* the same for `ddb replica remove --lost` */

/* --- node.c */
void node_host_copy(struct process *p); /* its disk and store, while it is down */
void node_host_put_back(struct process *p);
void node_host_add(struct world *w, struct region *r); /* also to the cluster file */
void node_host_fini(struct process *p);
struct process *node_host_at(const struct region *r, struct bytes addr);
struct node *node_host_core(const struct process *p); /* NULL: it is down */

/* --- admin.c */
void admin_add_host(struct world *w, struct region *r); /* autoadmin and memds */
void admin_host_push(struct region *r, const struct msg_map_push *m);
/* What memds says of a table, from this key on.  route points into out.  False: it does not have the table. */
bool admin_host_route(const struct region *r, struct bytes table, struct bytes key, struct buf *out,
                      struct msg_route *route);

/* --- relay.c */
void relay_host_add(struct world *w, struct region *r);
bool relay_host_is_active(const struct process *p);
void relay_host_stop(struct process *p); /* as by SIGTERM */

/* --- client.c and operator.c */
void client_add(struct world *w, struct region *r, unsigned index);
void operator_add(struct world *w);
/* p asks the autoadmin of r to change the member `of`.  joined 0: whichever replica that region has. */
void operator_edit(struct process *p, const struct region *r, enum msg_global_action action, const struct region *of,
                   uint64_t joined);
void operator_replace(struct world *w, const struct region *r); /* deletes its replica; it is soon added again */

/* --- history.c */
void history_init(struct world *w);
void history_fini(struct world *w);
void history_copy(struct world *w, const struct copy *c); /* its region is down; once in a run */
void history_put_back(struct world *w, struct copy *c);
void history_follow(struct process *node); /* the entries that it knows to be chosen */
/* The IndexVersion of a group that is global; 0: it is plain, or is about to be. */
uint64_t history_global_since(const struct world *w, const struct region *r, uint64_t group);
/* A group that was global all the while has acknowledged a client's write. */
void history_acknowledged(struct world *w, const struct copy *c, unsigned key, uint64_t time);
void history_saved(struct world *w, const struct region *r, const struct msg_relay_progress *m);
bool history_is_member(const struct world *w, const struct copy *c); /* as far as the anchor knows.  c may be NULL */
bool history_is_active(const struct copy *c);                        /* as far as it knows itself */
const struct write *history_winner(const struct world *w, unsigned key); /* NULL: there is no write */

static inline struct bytes history_item(const struct write *x)
{
	return x != NULL ? x->item : BYTES_NONE;
}

/* --- verdict.c */
void verdict_init(struct world *w); /* it ends the run, some time after heal_at */

#endif
