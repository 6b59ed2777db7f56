/*
 * replica: the replicas on this node, one a replication group: their log, consensus, leases and rows.
 * Source: DESIGN, D1 to D7 and D12.
 *
 * This header, with those that it includes, is all that others may ask of this folder.  struct node is all replicas of
 * the node, struct group is one of them.  Everything happens on one loop; node.h says in which order.
 * Does not: know what a request or a row means, do I/O, read a clock.
 */
#ifndef NODE_REPLICA_REPLICA_H
#define NODE_REPLICA_REPLICA_H

#include "base/metrics.h"
#include "log/wal.h"
#include "proto/entry.h"
#include "proto/paxos.h"
#include "proto/result.h"
#include "replica/awake.h"
#include "replica/barrier.h"
#include "replica/change_log/change_log.h"
#include "replica/clocks.h"
#include "replica/fresh.h"
#include "replica/reply.h"
#include "replica/rows/image.h"
#include "replica/rows/lock_table.h"
#include "replica/rows/row_iter.h"
#include "replica/split.h"
#include "replica/turn.h"
#include "store/store.h"

struct node;
struct group;

/* What the host of a node does for it. */
struct node_env {
	void *ctx;
	/*
	 * To another replica's node, unreliable: lost if it is not connected.  0: to all other nodes.  body is copied.
	 */
	void (*send)(void *ctx, uint32_t replica, unsigned type, struct bytes body);
	/* To whoever asked; dropped if the connection is gone. */
	void (*answer)(void *ctx, uint64_t conn, uint64_t rid, unsigned type, struct bytes body);
	void (*changed)(void *ctx, uint64_t group); /* leadership or membership: tell the routing map */
	uint64_t (*random)(void *ctx);
	uint64_t (*wall_us)(void *ctx);  /* may jump, or be wrong: decide by turn_wall_us */
	bool (*disk_healthy)(void *ctx); /* no sync is overdue */
	bool (*disk_full)(void *ctx);    /* what is left is not for clients */
};

struct replica_options {
	uint64_t lease_us;                /* 1 s */
	uint32_t drift_permille;          /* a lease is held this much shorter and honoured this much longer; 100 */
	uint64_t election_us;             /* 300 ms */
	uint64_t retry_us;                /* an unanswered message between nodes is repeated after this long; 200 ms */
	uint64_t heartbeat_us;            /* 200 ms */
	uint64_t apply_delay_us;          /* a chosen entry waits at most this long for a fuller batch; 100 ms */
	uint32_t apply_rows, apply_bytes; /* what makes a batch full */
	/* of all groups: over this writes are refused as OVERLOADED; long before, they slow down */
	uint64_t overlay_bytes_max;
	uint64_t collect_bytes;   /* old log is deleted when the log is longer than this */
	uint64_t watermark_bytes; /* a replica that lags by more log than this gets a snapshot */
	uint64_t archive_bytes;  /* old log that an archive has yet to read is kept until the log is longer than this */
	uint64_t archive_us;     /* and for so long after it was last read; 1 h */
	uint32_t snapshot_bytes; /* rows in one message of a snapshot; 256 KB */
	uint64_t waiter_us;      /* a request that waits longer is answered UNKNOWN or NOT_READY; 10 s */
	uint64_t barrier_us;     /* the rows as of a barrier are kept for so long after they were last read; 30 s */
	uint64_t stream_us;      /* the history of a table with a stream is kept for so long; 24 h */
	uint64_t stream_bytes;   /* of all groups: the oldest goes when there is more */
	const char *boot_id;
};
void replica_options_default(struct replica_options *o);

struct replica_metrics {
	struct metrics_count refused, chosen, elections, stepdowns, snapshots_sent, snapshots_got, trimmed_bytes,
		bad_messages, change_log_cut;
	struct metrics_count passed_on, last_resorts;
	struct metrics_hist apply_lag_us;
};

/* What the owner of the replicas is told.  It may look at the group, but change nothing, before the call returns. */
struct replica_events {
	void (*opened)(struct node *n, struct group *g); /* it holds nothing yet */
	/* An entry at `slot` writes this row: the group's leader has proposed it, or it is chosen. */
	void (*row)(struct node *n, struct group *g, uint64_t slot, const struct entry_row *row);
	void (*retracted)(struct node *n, struct group *g);     /* what was proposed and is not chosen may never be */
	void (*store_changed)(struct node *n, struct group *g); /* a snapshot has replaced all rows */
	void (*closed)(struct node *n, struct group *g);        /* it is about to be freed */
};

/* --- life of a node; node.h has the whole of it ------------------------------------------------------------------- */

/*
 * Recover from the log and the stores.  owner is kept for the owner of the replicas.
 * Returns NULL after saying why; *lost: the log has lost records, and the node must not go on under this incarnation.
 */
struct node *replica_new(const struct node_env *env, const struct replica_options *options,
                         const struct replica_events *events, void *owner, const struct wal_io *io,
                         const struct wal_options *wal, const struct store *store, uint64_t now, bool *lost);
void replica_free(struct node *n);
void *replica_owner(const struct node *n);
struct replica_metrics *replica_metrics(struct node *n);
struct store_events replica_store_events(struct node *n);
struct wal *replica_wal(struct node *n);

/* from another node.  False: it is not for replicas */
bool replica_message(struct node *n, unsigned type, struct bytes body);
bool replica_is_over(const struct node *n); /* the clean mark is written: nothing may be promised or granted any more */
void replica_written(struct node *n);       /* more of the log is durable */
/* When the next tick is due, if nothing happens before.  waits: some request waits for time to pass. */
uint64_t replica_tick_at(const struct node *n, bool waits);
void replica_ticked(struct node *n);           /* one begins */
void replica_tick(struct node *n, bool round); /* everything but the groups; after them.  round: of awake_end */
void replica_tick_group(struct node *n, struct group *g);
/* nothing happens to it before an event or the end of a lease */
bool replica_rests(const struct node *n, const struct group *g);
void replica_flush_group(struct node *n, struct group *g); /* at the end of a turn that has changed it */
void replica_flush(struct node *n);                        /* at the end of a turn */
void replica_stop(struct node *n); /* hand leaderships over, release leases, write the clean mark */
bool replica_stopped(const struct node *n);
void replica_check(const struct node *n); /* asserts the invariants */

/* --- what holds for all groups ------------------------------------------------------------------------------------ */

/* OK: a leader may propose.  Else the node is stopping, or its log or its stores are too far behind. */
enum result replica_room(const struct node *n);
/*
 * Commands carry a fencing epoch.  True if it is lower than one that was ever seen; a higher one is noted in the log.
 */
bool replica_fenced(struct node *n, uint64_t epoch);
void replica_bad_message(struct node *n); /* count a message that cannot be read */
uint64_t replica_retry_us(const struct node *n);
bool replica_disk_healthy(const struct node *n);
bool replica_disk_full(const struct node *n);
bool replica_disk_slow(const struct node *n);              /* others should lead */
const struct clocks *replica_clocks(const struct node *n); /* how its wall clock compares with those of the others */
size_t replica_leads(const struct node *n);                /* groups */
size_t replica_thin(const struct node *n);                 /* groups for which group_is_thin */
uint64_t replica_log_bytes(const struct node *n);
/* grows when groups were dropped, and their log: the disk should get its space back */
uint64_t log_trim_shrinks(const struct node *n);
bool replica_log_full(const struct node *n); /* nothing may be appended for now */
/* all groups in turn: g = NULL for the first */
struct group *replica_next(const struct node *n, const struct group *g);
size_t replica_count(const struct node *n);
uint64_t replica_change_log_bytes(const struct node *n); /* of the histories of all groups */
uint64_t replica_behind(const struct node *n);           /* bytes that the stores have yet to take */
uint64_t replica_unapplied(const struct node *n);        /* entries that are chosen and not yet in the stores */

/* --- create.c and drop.c ------------------------------------------------------------------------------------------ */

struct msg_group_create;
/* Make a group, or find it as it was made before.  NULL: *why says what is wrong.  It is durable at group_end. */
struct group *create_group(struct node *n, const struct msg_group_create *m, const char **why);
/* the same, but it gets only the log */
struct group *create_log_replica(struct node *n, const struct msg_group_create *m, const char **why);
/* The group goes at once, its store once the log says so durably.  Returns the end of that record. */
uint64_t drop_group(struct node *n, struct group *g);
/*
 * The same, for a group that lives on elsewhere.  The node may become a member again, so it keeps in mind what it has
 * promised.
 */
uint64_t drop_leave(struct node *n, struct group *g);

/* --- one group ---------------------------------------------------------------------------------------------------- */

uint64_t group_id(const struct group *g);
uint64_t group_table(const struct group *g);
uint32_t group_schema(const struct group *g);
struct bytes group_low(const struct group *g);  /* its range of keys: from low on, */
struct bytes group_high(const struct group *g); /* and below high; n = 0: to the end */
bool group_in_range(const struct group *g, struct bytes key);
void *group_owner(const struct group *g);
void group_own(struct group *g, void *owner); /* keep this for the owner of the replicas */

/* by the newest configuration that is known to be chosen */
bool group_is_member(const struct group *g, uint32_t replica);
/* a configuration behind that one: its slot, or 0; appends a list */
uint64_t group_proposed(const struct group *g, struct buf *members);
bool group_has_log_replica(const struct group *g); /* in place of a member that is away */
bool group_is_ready(const struct group *g);        /* its creation is durable: it takes part */
/* false: its store was damaged, and another replica's rows are on their way */
bool group_has_rows(const struct group *g);
/* on the disks of most of its members.  For leaders */
bool group_has_room(const struct node *n, const struct group *g);
/* we lead, and some member does not acknowledge what is written */
bool group_is_thin(const struct node *n, const struct group *g);
bool group_is_leader(const struct group *g); /* perhaps still finding out what was chosen before */
bool group_leads(const struct group *g);     /* a leader that knows all that was chosen before */
/* it leads, under the lease.  Ask AFTER reading (D4) */
bool group_may_serve(const struct node *n, const struct group *g);
uint64_t group_ballot(const struct group *g); /* of its leadership */
uint64_t group_chosen(const struct group *g); /* slots up to here are chosen */
uint64_t group_clock(const struct group *g);  /* the highest timestamp seen in its log */
uint64_t group_end(const struct group *g);    /* where the log has the group's last record */
/* give the store what is chosen now, without waiting for a fuller batch */
void group_hurry(struct node *n, struct group *g);
const struct store_meta *group_stored(const struct group *g); /* what its store has, and how much */
struct lock_table *group_locks(struct group *g);              /* keys that transactions may have locked */
void group_partition(const struct group *g, struct buf *out); /* append it as a `partition` message */
struct msg_group_state;
/* ask the store how many rows there are: after a split it finds out later */
void group_recount(struct node *n, struct group *g);
/* All of *out that is known here; its members lie in *members, which the caller frees. */
void group_state(const struct node *n, const struct group *g, struct msg_group_state *out, struct buf *members);

/* A chosen entry; *raw lies in the node's memory or in scratch.  False: this replica's log does not have it. */
bool group_entry(struct node *n, struct group *g, uint64_t slot, struct buf *scratch, struct bytes *raw);
uint64_t group_log_begins(const struct group *g); /* the first slot that its log has */
/*
 * For the leader: whatever comes after the chosen entries will have a later timestamp than this.  0: it cannot tell,
 * for a moment, because writes are under way, and the last chosen entry is no longer in the log.
 */
uint64_t group_reached(struct node *n, struct group *g);
/* from slot on, for a while: an archive needs it */
void group_keep_log(struct node *n, struct group *g, uint64_t slot);
uint64_t group_timestamp(struct node *n, struct group *g); /* next of the group's hybrid clock */
/*
 * Propose an entry.  OK: it will be chosen or retracted, at *slot.  Else it was not proposed, and a client may be told
 * this.
 */
enum result group_propose(struct node *n, struct group *g, struct bytes entry, uint64_t *slot);
/* the same for a no-op, at `time` or later */
enum result group_advance(struct node *n, struct group *g, uint64_t time, uint64_t *slot);
/* Propose the configuration that this entry holds, if that of expect_slot still governs. */
enum result group_configure(struct node *n, struct group *g, struct bytes config, uint64_t expect_slot);
/* lead no more, in favour of target; 0: of anybody */
void group_hand_over(struct node *n, struct group *g, uint32_t target);

#endif
