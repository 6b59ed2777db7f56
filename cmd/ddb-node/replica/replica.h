/*
 * replica: this node's replicas, one for each replication group: their log, consensus, leases and rows.
 * Source: cmd/ddb-node/replica/DESIGN.
 *
 * This header and those that it includes are the whole interface of the folder.  struct node holds all replicas of the
 * node, struct group is one of them.  Everything runs on one event loop; node.h gives the order of calls.
 * Does not: know what a request or a row means, do I/O, read a clock.
 */
#ifndef NODE_REPLICA_REPLICA_H
#define NODE_REPLICA_REPLICA_H

#include "base/metrics.h"
#include "log/wal.h"
#include "proto/entry.h"
#include "proto/format_level.h"
#include "proto/paxos.h"
#include "proto/result.h"
#include "replica/awake.h"
#include "replica/backpressure/backpressure.h"
#include "replica/barrier.h"
#include "replica/change_log/change_log.h"
#include "replica/change_log/change_log_witness.h"
#include "replica/leadership/clocks.h"
#include "replica/fresh.h"
#include "replica/copies/marks.h"
#include "replica/repair/repair.h"
#include "replica/reply.h"
#include "replica/rows/attempt.h"
#include "replica/rows/image.h"
#include "replica/rows/lock_table.h"
#include "replica/rows/past_rows.h"
#include "replica/rows/row_iter.h"
#include "replica/split.h"
#include "replica/copies/standing.h"
#include "replica/turn.h"
#include "store/store.h"

struct node;
struct group;

/* What the core needs from its host: the program (host.c) or the simulator. */
struct node_env {
	void *ctx;
	/*
	 * Send to another replica's node, or with replica 0 to all other nodes.  The message may be lost.  body is
	 * copied.
	 */
	void (*send)(void *ctx, uint32_t replica, unsigned type, struct bytes body);
	/* Answer a request.  The answer is dropped if the connection is gone. */
	void (*answer)(void *ctx, uint64_t conn, uint64_t rid, unsigned type, struct bytes body);
	void (*changed)(void *ctx, uint64_t group); /* its leader or members have changed: tell memds */
	uint64_t (*random)(void *ctx);
	uint64_t (*wall_us)(void *ctx);  /* may jump or be wrong: use turn_wall_us */
	bool (*disk_healthy)(void *ctx); /* no sync is overdue */
	enum msg_room (*disk_room)(void *ctx);
	/* False: that node is connected, and its version lacks this type of message.  NULL: all have our version. */
	bool (*understands)(void *ctx, uint32_t replica, unsigned type);
	/* A number that all nodes with the same wall clock have; 0: unknown.  NULL: each node has its own clock. */
	uint32_t (*clock_source)(void *ctx, uint32_t replica);
};

struct replica_options {
	uint32_t level;                   /* the cluster's format level (proto/format_level.h) */
	uint64_t lease_us;                /* 1 s */
	uint32_t drift_permille;          /* a lease is held this much shorter and honoured this much longer; 100 */
	uint64_t election_us;             /* 300 ms */
	uint64_t retry_us;                /* an unanswered message between nodes is repeated after this long; 200 ms */
	uint64_t heartbeat_us;            /* 200 ms */
	unsigned campaigns_max;           /* of idle groups at a time; twice as many with those in use */
	unsigned discard_leases;          /* so long a paused replica waits for room before it discards its rows */
	double discard_margin;            /* the share of its size that the snapshot must then have to spare */
	uint64_t apply_delay_us;          /* a chosen entry waits at most this long for a fuller batch; 100 ms */
	uint32_t apply_rows, apply_bytes; /* what makes a batch full */
	/* of all groups: above this, only tables with a small part of it may write; the others slow down long before */
	uint64_t overlay_bytes_max;
	uint32_t write_cost_bytes; /* what a write takes of the window, beyond its size; FAIR_WINDOW_WRITE_BYTES */
	uint64_t trim_bytes;       /* the log is trimmed when it is longer than this */
	uint64_t watermark_bytes;  /* a leader keeps entries for lagging members until the log is this long */
	uint64_t archive_bytes;    /* entries that the archive has yet to read are kept until the log is this long, */
	uint64_t archive_us;       /* and for this long after its last read; 1 h */
	uint32_t snapshot_bytes;   /* rows in one message of a snapshot; 256 KB */
	uint64_t waiter_us;        /* a request that waits longer is answered UNKNOWN or NOT_READY; 10 s */
	uint64_t barrier_us;       /* the rows as of a barrier are kept for so long after they were last read; 30 s */
	uint64_t stream_us;        /* retention of change logs; 24 h */
	uint64_t stream_bytes;     /* of all change logs: above this, the oldest segments are dropped early */
	const char *boot_id;
};
void replica_options_default(struct replica_options *o);

struct replica_metrics {
	struct metrics_count refused, chosen, elections, stepdowns, snapshots_sent, snapshots_got, trimmed_bytes,
		bad_messages, change_log_cut;
	struct metrics_count passed_on, last_resorts;
	struct metrics_count repairs, repair_bytes, damaged_files; /* the host counts the files */
	struct metrics_hist apply_lag_us;
};

/* Callbacks to the owner of the replicas (service/).  They may read the group, but must not change it. */
struct replica_events {
	void (*opened)(struct node *n, struct group *g); /* the group is still empty */
	/* An entry at `slot` writes this row: the group's leader has proposed it, or it is chosen. */
	void (*row)(struct node *n, struct group *g, uint64_t slot, const struct entry_row *row);
	void (*retracted)(struct node *n, struct group *g); /* entries that were proposed and not chosen may be lost */
	void (*store_changed)(struct node *n, struct group *g); /* a snapshot has replaced all rows */
	/* parent has given some of its keys to child.  NULL: this node has no replica of the child. */
	void (*split)(struct node *n, struct group *parent, struct group *child);
	void (*closed)(struct node *n, struct group *g); /* it is about to be freed */
};

/* --- lifecycle and event loop; node.h gives the order of calls ---------------------------------------------------- */

/*
 * Recover from the log and the stores.  owner is what replica_owner returns.
 * Returns NULL after logging why.  *lost: the log has lost records, and the node must not go on under this incarnation.
 */
struct node *replica_new(const struct node_env *env, const struct replica_options *options,
                         const struct replica_events *events, void *owner, const struct wal_io *io,
                         const struct wal_options *wal, const struct store *store, uint64_t now, bool *lost);
void replica_free(struct node *n);
void *replica_owner(const struct node *n);
struct replica_metrics *replica_metrics(struct node *n);
struct store_events replica_store_events(struct node *n);
struct wal *replica_wal(struct node *n);

/* Handle a message from another node.  False: its type is not for replica/. */
bool replica_message(struct node *n, unsigned type, struct bytes body);
bool replica_is_over(const struct node *n); /* the clean mark is written: nothing may be promised or granted any more */
void replica_written(struct node *n);       /* more of the log is durable */
/* When the next tick is due, unless an event comes first.  waits: a request of the owner waits for a timeout. */
uint64_t replica_tick_at(const struct node *n, bool waits);
void replica_ticked(struct node *n); /* call at the beginning of a tick */
/* the node's part of a tick, after the groups.  round: what awake_end returned */
void replica_tick(struct node *n, bool round);
void replica_tick_group(struct node *n, struct group *g);
/* May the group sleep?  True if it has nothing to do until an event comes or a lease expires. */
bool replica_rests(const struct node *n, const struct group *g);
void elections_run(struct node *n);                        /* begin the campaigns that have their turn */
void replica_flush_group(struct node *n, struct group *g); /* at the end of a turn that has changed it */
void replica_flush(struct node *n);                        /* at the end of a turn */
void replica_stop(struct node *n); /* transfer leaderships, release leases, write the clean mark */
bool replica_is_stopping(const struct node *n);
bool replica_stopped(const struct node *n);
void replica_record(struct node *n, bool clean); /* append a NODE record; clean: it is the mark of a clean stop */
void replica_check(const struct node *n);        /* asserts the invariants */

/* --- the node as a whole ------------------------------------------------------------------------------------------ */

uint32_t replica_self(const struct node *n); /* this node's incarnation, which identifies its replicas */

/* OK: a leader may propose.  Else the node is stopping, or its log or its stores are too far behind. */
enum result replica_room(const struct node *n);
/* The same for the writes that backpressure paces, and the catalogue's: the backlog of others stops them last. */
enum result replica_room_for(const struct node *n, const struct group *g);
/*
 * Check the fencing epoch of a command.  True: it is lower than the highest one seen.  A higher one is written to the
 * log.
 */
bool replica_fenced(struct node *n, uint64_t epoch);
void replica_bad_message(struct node *n); /* count a message that cannot be read */
uint32_t replica_level(const struct node *n);
void replica_raise_level(struct node *n, uint32_t level);
uint64_t replica_retry_us(const struct node *n);
bool replica_disk_healthy(const struct node *n);
/* Whether other work than a sync of the log is stuck on the disk: the store's, for instance. */
void hung_disk_set_stalled(struct node *n, bool stalled);
bool hung_disk_is_ours(const struct node *n);    /* it is stalled, or not healthy */
bool hung_disk_has_lasted(const struct node *n); /* a sync has been overdue for several leases */
bool replica_disk_full(const struct node *n);
bool replica_disk_slow(const struct node *n);              /* much slower than the other replicas' disks */
const struct clocks *replica_clocks(const struct node *n); /* how its wall clock compares with those of the others */
size_t replica_leads(const struct node *n);                /* how many groups it leads */
size_t replica_thin(const struct node *n);                 /* for how many group_is_thin is true */
uint64_t replica_log_bytes(const struct node *n);
/* A counter that grows when the log shrinks after a drop.  The host should then delete its spare WAL segments. */
uint64_t log_trim_shrinks(const struct node *n);
/* The bytes of log that are kept for members that lag, and for the archive.  It looks at each such entry. */
void log_trim_held(const struct node *n, uint64_t *lagging, uint64_t *unarchived);
bool replica_log_full(const struct node *n);                   /* nothing may be appended for now */
struct group *replica_find(const struct node *n, uint64_t id); /* NULL: this node has no replica of that group */
/* Iterates over all groups; g = NULL gives the first. */
struct group *replica_next(const struct node *n, const struct group *g);
size_t replica_count(const struct node *n);
uint64_t replica_change_log_bytes(const struct node *n); /* of all groups */
uint64_t replica_unapplied(const struct node *n);        /* entries that are chosen and not yet in the stores */

/* --- create.c and drop.c ------------------------------------------------------------------------------------------ */

struct msg_group_create;
/* Create a replica, or return the one that exists.  It is durable once the log is, up to group_end.  NULL: see *why. */
struct group *create_group(struct node *n, const struct msg_group_create *m, const char **why);
/* The same for a log replica. */
struct group *create_log_replica(struct node *n, const struct msg_group_create *m, const char **why);
/* Free the group now, and drop its store when the DROPPED record is durable.  Returns the end of that record. */
uint64_t drop_group(struct node *n, struct group *g);
/*
 * The same for a group that lives on elsewhere.  The node may become a member again, so it remembers its last promise.
 */
uint64_t drop_leave(struct node *n, struct group *g);

/* --- one group ---------------------------------------------------------------------------------------------------- */

uint64_t group_id(const struct group *g);
uint64_t group_serial(const struct group *g); /* from 1; rises in the order of replica_next */
uint64_t group_table(const struct group *g);
uint32_t group_schema(const struct group *g);
struct bytes group_low(const struct group *g);  /* its range of keys: from low on, */
struct bytes group_high(const struct group *g); /* and below high; n = 0: to the end */
bool group_in_range(const struct group *g, struct bytes key);
void *group_owner(const struct group *g);
void group_own(struct group *g, void *owner); /* set what group_owner returns */

/* By the newest configuration that is known to be chosen. */
bool group_is_member(const struct group *g, uint32_t replica);
/* The slot of a configuration that is accepted but not chosen, or 0.  Appends its members, as a list. */
uint64_t group_proposed(const struct group *g, struct buf *members);
bool group_has_log_replica(const struct group *g); /* in place of a member that is away */
bool group_is_ready(const struct group *g); /* it takes part: its creation is durable, and the node not suspended */
bool group_answers(const struct group *g);  /* it is ready, and has its rows */
/* False for a log replica, and while a replica waits for a snapshot or for the repair of its resident rows. */
bool group_has_rows(const struct group *g);
/* True if we lead and some member does not acknowledge writes, so that they are on fewer disks than they should be. */
bool group_is_thin(const struct node *n, const struct group *g);
bool group_is_leader(const struct group *g); /* it may still be recovering earlier leaders' entries */
bool group_leads(const struct group *g);     /* it is the leader, and has recovered them */
/* Does it lead, and hold a lease?  Check this AFTER reading (DESIGN, D4). */
bool group_may_serve(const struct node *n, const struct group *g);
uint64_t group_ballot(const struct group *g);       /* of its leadership */
uint64_t group_chosen(const struct group *g);       /* slots up to here are chosen */
uint64_t group_clock(const struct group *g);        /* the highest timestamp seen in its log */
uint64_t group_end(const struct group *g);          /* the WAL position after the group's last record */
uint64_t group_logged_bytes(const struct group *g); /* in its records, since the node started */
/* Apply the chosen entries now, without waiting for a fuller batch. */
void group_hurry(struct node *n, struct group *g);
const struct store_meta *group_stored(const struct group *g); /* the store's applied slot and row counts */
struct lock_table *group_locks(struct group *g);              /* keys that transactions may have locked */
void group_partition(const struct group *g, struct buf *out); /* append it as a `partition` message */
struct msg_group_state;
/* Refresh the counts of rows from the store, which counts in the background after a split. */
void group_recount(struct node *n, struct group *g);
/* Set the fields of *out that replica/ knows.  out->members points into *members, which the caller frees. */
void group_state(struct node *n, struct group *g, struct msg_group_state *out, struct buf *members);

/* A chosen entry; *raw lies in the node's memory or in scratch.  False: this replica's log does not have it. */
bool group_entry(struct node *n, struct group *g, uint64_t slot, struct buf *scratch, struct bytes *raw);
uint64_t group_chosen_time(struct node *n, struct group *g); /* the timestamp of the newest chosen entry */
uint64_t group_log_begins(const struct group *g);            /* the first slot that its log has */
/*
 * For a leader: a time such that all writes that are not chosen yet will be later, unless the clocks are set far back,
 * or the next leader's is behind.  0: unknown for the moment, because writes are in flight and the last chosen entry
 * has been trimmed.
 */
uint64_t group_reached(struct node *n, struct group *g);
/*
 * The archive needs the log from slot on: keep it, within archive_bytes and archive_us.
 *   stored  it has stored the earlier entries.  Only that releases them: what it has merely read, it may read again
 */
void log_trim_keep(struct node *n, struct group *g, uint64_t slot, bool stored);
void log_trim_set_needs(struct node *n, struct bytes needs); /* from the active autoadmin: a list of log_need */
uint64_t group_timestamp(struct node *n, struct group *g);   /* the next time of the group's hybrid logical clock */
/* Propose an entry.  OK: it has *slot, and will be chosen or retracted.  Otherwise it was certainly not proposed. */
enum result group_propose(struct node *n, struct group *g, struct bytes entry, uint64_t *slot);
/* The same for a no-op whose timestamp is `time` or later. */
enum result group_advance(struct node *n, struct group *g, uint64_t time, uint64_t *slot);
/* Propose the configuration in the entry `config`, if the current configuration is that of expect_slot. */
enum result group_configure(struct node *n, struct group *g, struct bytes config, uint64_t expect_slot);
/* Transfer the leadership as autoadmin asks.  False: the target is less fit to lead, and would transfer it back. */
bool leadership_transfer(struct node *n, struct group *g, uint32_t target);

#endif
