/* replica_impl: the state and functions that the files of replica/ share.  Outside, only tests include it. */
#ifndef NODE_REPLICA_REPLICA_IMPL_H
#define NODE_REPLICA_REPLICA_IMPL_H

#include <sys/queue.h>
#include <uthash.h>

#include "paxos/px.h"
#include "proto/msg.h"
#include "replica/backpressure/backpressure_impl.h"
#include "replica/change_log/change_log_impl.h"
#include "replica/glog.h"
#include "replica/repair/log_fetch.h"
#include "replica/replica.h"
#include "replica/rows/overlay.h"
#include "replica/rows/resident.h"
#include "replica/space/space.h"
#include "replica/replica_state.h"

#define REPLICA_PEERS_MAX 2000 /* incarnations that a node knows: two for each node of the largest cluster */
#define REPLICA_TABLE_BUCKETS 1021
#define REPLICA_LEFT_MAX 4096         /* groups that the node has left whose promises are kept one by one */
#define REPLICA_PAGE_SLOTS 1024       /* entries in one replication message */
#define REPLICA_PAGE_BYTES (1u << 20) /* of entries in one replication message; the first entry may exceed it */
#define STRANDED_LEASES 5             /* without a leader; several elections would have ended by then */
#define SNAP_PATIENCE_US 3000000u     /* either end gives a transfer up if the other is silent for this long */
#define MARKS_STARTS_MAX 128          /* of its own that a node remembers */
#define MARKS_STARTS_TOLD 4           /* of these, in its mark */

/* --- a group ------------------------------------------------------------------------------------------------------ */

/* A value for a slot that is not in the log yet: proposed, inherited, or a no-op. */
struct staged {
	uint64_t slot;
	struct refbuf *entry; /* the only reference */
	bool fresh;           /* our own proposal, not inherited from another leader */
};

struct waiter;
STAILQ_HEAD(waiters, waiter);

/* The last entry that was put into a batch for the store (rows/apply.c). */
struct submitted {
	uint64_t slot;           /* slots up to here are in the batch, or were given to the store */
	uint64_t clock, origin;  /* timestamp and origin of the entry there */
	struct entry_hash hash;  /* the state hash after it */
	struct px_config config; /* the newest one at or below it */
};

/* A snapshot that is being received (snap.c). */
struct install {
	uint64_t transfer; /* 0 = none */
	uint32_t from, seq;
	uint32_t acked; /* chunks; fewer than seq while the store is behind */
	uint64_t heard;
	uint64_t acked_at, answered_at; /* when `acked` last grew; when it was last sent */
	struct buf last;                /* the last key received: rows must come in order */
	/* the newest row's time; after the repair of an earlier version it may be later than meta.clock */
	uint64_t newest;
	uint64_t end; /* of the INSTALLED record: the store switches over when it is durable; 0: it was told to */
	struct store_meta meta;
	struct holes *holes; /* that the replica inherits */
	bool keeps_log;      /* its entries up to meta.applied are the chosen ones */
	/* of the rows received, so that none has to be read back from the disk */
	struct resident resident;
	struct buf locks; /* a list: a key, the id of its transaction, the next key */
};

/* The rows as of a barrier (barrier.c). */
struct barrier {
	struct store_cursor *rows; /* NULL: none is kept */
	struct store_meta meta;
	uint64_t until;
};

/* A group that took over a part of this group's keys in a split. */
struct split_child {
	uint64_t slot, time; /* of the split */
	uint64_t group;
	struct bytes low, high; /* owned */
	struct bytes partition; /* owned; a `partition` message */
};

struct split {
	struct split_child *children; /* by slot */
	size_t n;
	bool known;         /* children were loaded from the store */
	uint64_t next;      /* slot of the first split entry that is not carried out yet; 0: none */
	uint64_t ours;      /* slot of the split that we have proposed */
	uint64_t last;      /* slot of the last split chosen since the node started */
	uint64_t from, end; /* slots from `from` on may be applied once the log is durable up to `end` */
	/* Only for the child of a split that was carried out since the node started: */
	uint64_t parent; /* 0: it is none */
	uint64_t born;   /* when the rows became its own */
};

/* The state of a log replica (log_replica.c). */
struct log_only {
	bool begun;      /* it knows where its log begins; until then it accepts nothing */
	uint64_t asked;  /* when it last asked the others */
	uint32_t leader; /* who last sent it entries before it had begun; 0: nobody */
	/* its log will begin after slot `begin` when the WAL is durable up to `end`; end 0: nothing is pending */
	uint64_t begin, end;
	struct px_config config; /* as of slot `begin` */
	uint64_t released;       /* all storage replicas have checkpoints up to this slot */
	struct {
		uint32_t replica;
		uint64_t slot;
	} stored[PX_MEMBERS_MAX]; /* the checkpoints that they have reported */
};

/* Our disk's latency, compared with that of the other replicas (slow_disk.c). */
struct slow_disk {
	uint64_t group, slot;   /* the entry that is being timed */
	uint64_t end;           /* of its record; 0: none is being timed */
	uint64_t at, chosen_at; /* when it was proposed, and chosen; 0: not yet */
	unsigned times;         /* consecutive entries for which the others were much faster */
	uint64_t until;         /* the node should not lead before this time */
};

/* Whether our disk hangs (hung_disk.c). */
struct hung_disk {
	uint64_t overdue_since;    /* when a tick first found the present sync overdue; 0: none is */
	bool stalled;              /* hung_disk_set_stalled */
	uint64_t rounds, round_at; /* of messages during this hang; when the next is due */
};

/* Whether our replicas should lead (leadership.c). */
struct leadership {
	enum msg_unfitness of_node; /* as of the last round */
	uint64_t round_at;          /* when the next round is due */
	struct buf report;          /* for heartbeat_ack.unfit */
};

/* Until when a replica may answer eventually consistent reads (fresh.c). */
struct fresh {
	uint64_t until;              /* it is fresh until then, */
	uint64_t wanted, then_until; /* and once it has slot `wanted`, until then_until */
	uint64_t ask_at;             /* earliest time for the next question to the leader */
	uint64_t told, told_at;      /* the highest slot that a leader has reported as chosen, and when */
	bool unnoted;                /* a CHOSEN record is due: the group is in node->unnoted */
	LIST_ENTRY(group) next;
};

/* Where a group is on its way to a leader (elections.c).  From URGENT on these are queues, in their order. */
enum election_place {
	ELECTION_NONE,
	ELECTION_WATCHED, /* it is in use, and may soon be due */
	ELECTION_RUNNING,
	ELECTION_URGENT,
	ELECTION_FIRST, /* our rank among the members */
	ELECTION_SECOND,
	ELECTION_THIRD,
	ELECTION_AGAIN, /* our last campaign has failed */
	ELECTION_PLACES,
};

struct election {
	enum election_place place;
	TAILQ_ENTRY(group) next;
	uint64_t since;   /* when it got there */
	uint64_t used_at; /* of the last write, or the last request that found no leader; 0: never */
	uint32_t heir;    /* px_heir when it was queued */
	bool failed;
	bool insists; /* it runs as urgent, although it has failed before */
};

struct group {
	UT_hash_handle hh;
	uint64_t id, table;
	LIST_ENTRY(group) table_next; /* in node->by_table */
	uint64_t serial;              /* rises in the order of node->groups */
	uint32_t schema;
	struct bytes low, high; /* owned; high.n = 0: to the end */
	void *owner;            /* group_owner */
	struct replica_state state;

	/* consensus and log */
	struct px px;
	struct px_start *start;  /* owned; what px starts with once the group's creation is durable */
	struct px_config config; /* as chosen; for descriptions in the log */
	struct glog log;
	struct staged *staged;          /* PX_WINDOW of them, by slot % PX_WINDOW; NULL until needed */
	uint64_t logged, logged_origin; /* the slot logged last, and its entry's origin */
	uint64_t last_end;              /* end of the last record this group appended */
	uint64_t logged_bytes;          /* group_logged_bytes */
	uint64_t state_position;        /* WAL position of its newest description, which has its promise */
	struct backpressure_group backpressure;
	struct space_group space;
	struct election election;

	/* leases (heartbeat.c) */
	uint32_t covered_by;    /* the leader whose list covers this group; 0 = none */
	uint64_t listed;        /* the ballot with which it is in our lists for its members; 0: it is not */
	uint64_t listed_oldest; /* the slots of its configurations then; they differ while a change is proposed */
	uint64_t listed_newest;

	/* rows */
	struct overlay *overlay;
	struct resident resident; /* as of the last batch that was given to the store */
	uint64_t overlay_top;     /* slots up to here are in the overlay (or in the store) */
	struct lock_table locks;  /* keys that transactions may have locked */
	uint64_t chosen;          /* px's committed, as far as its actions were carried out */
	struct fresh fresh;
	uint64_t clock;         /* highest timestamp seen in this log */
	uint64_t promised_time; /* the last answer of group_reached while no entry was in flight */
	uint64_t deleted_clock; /* timestamp of the newest delete that the store has */

	/* the store */
	/* owned; NULL unless group_is_log_only */
	struct log_only *log_only;
	uint64_t log_wanted;    /* when a log replica first asked us where its log begins */
	uint64_t asked;         /* when a snapshot was last asked for */
	uint64_t catch_up_at;   /* when catch_up_tick may ask again */
	uint32_t asks;          /* how often; selects the source to ask next */
	struct store_meta meta; /* as last reported by the store */
	struct batch *batch;    /* the next batch for the store (rows/apply.c); NULL: none */
	size_t batch_bytes;     /* size of the previous batch, as a hint for allocation */
	struct submitted submitted;
	struct attempt old_images; /* for the entries after `submitted`, */
	uint64_t old_images_upto;  /* which has fetched those up to this slot if it is ready */
	bool applying;             /* a batch is in flight, */
	uint64_t applying_barrier; /* which ends with a barrier at this slot; 0: it does not */
	bool applying_split;       /* or with a split, */
	uint64_t applying_child;   /* which gives rows to this child; 0: it is not on this node */
	struct barrier barrier;
	TAILQ_ENTRY(group) barrier_link; /* in node->barriers */
	uint64_t apply_since;            /* when the oldest entry after `submitted` was chosen; 0 = none */
	uint64_t hurried;                /* a reader waits for the store to have this slot */
	uint64_t applying_since;         /* as apply_since, for the batch in flight */
	uint64_t checkpointed;           /* the store survives a power cut up to this slot */
	bool checkpointing;
	struct change_log change_log;
	uint64_t archive_from, archive_until; /* the archive needs the log from that slot on, until that time */
	uint64_t joiner_from, joiner_until;   /* so do future members (snap_send.c) */
	uint64_t archived;                    /* as in msg_group_state */
	enum msg_keeps keeps;
	struct bytes non_members; /* owned; as in msg_log_need */
	uint64_t sought_config,
		sought_since; /* the slot of the configuration that sources_may_grow last saw; since when */
	uint64_t copied;      /* this and source: as in msg_group_state; see group_copied */
	uint32_t source;
	struct install install;
	struct log_fetch log_fetch;
	struct repair *repair; /* owned; NULL: no repair is under way */
	struct split split;

	struct waiters writes, checks;   /* waiting answers: reply_when_chosen; reply_when_leased */
	LIST_ENTRY(group) checking_next; /* in node->checking, while it has checks */
	bool awake;                      /* in node->awake */
	TAILQ_ENTRY(group) awake_next;
	bool changed; /* in node->changed */
	STAILQ_ENTRY(group) changed_next;
};

/* What a replica may do, and what it has (replica_state.h).  replica.h has the predicates that service/ needs. */
#define group_votes(g) (((g)->state.traits & STATE_VOTES) != 0)
#define group_applies(g) (((g)->state.traits & STATE_APPLIES) != 0)
#define group_may_lead(g) (((g)->state.traits & STATE_LEADS) != 0)
#define group_is_rowless(g) (((g)->state.traits & STATE_ROWLESS) != 0)
#define group_is_log_only(g) (((g)->state.traits & STATE_LOG_ONLY) != 0)
#define group_is_started(g) ((g)->state.phase != PHASE_CREATING)

/* --- the node ----------------------------------------------------------------------------------------------------- */

struct pending;
STAILQ_HEAD(pendings, pending);

/* px of this group gets `token` once the log is durable up to `end`. */
struct sync_wait {
	uint64_t end, group, token;
};

struct elections {
	TAILQ_HEAD(, group) list[ELECTION_PLACES];
	uint64_t put_off_at[ELECTION_PLACES]; /* the wait of that queue has begun again */
	unsigned running, insisting, queued;
};

/* A leadership in a peer's list for which we grant no lease. */
struct claim {
	UT_hash_handle hh;
	uint64_t group, ballot; /* ballot 0: we have promised a higher one */
};

/* One of our leaderships in our list for a peer. */
struct listing {
	UT_hash_handle hh;
	uint64_t group, ballot; /* ballot 0: it is withdrawn, and the peer has not confirmed that */
	uint64_t at;            /* the number of this change */
};

/* What this node knows of another node (heartbeat.c).  Each lists the leaderships in which the other is a member. */
struct heartbeat_peer {
	uint32_t replica;
	/* our list */
	struct listing *listings; /* uthash by group, in the order of the changes */
	size_t nlisted;           /* those that are not withdrawn */
	uint64_t changed;         /* the last change */
	uint64_t beat, closed;    /* the stamp of our last heartbeat; answers up to this stamp count no more */
	uint64_t sent, taken;     /* last change sent to it, and confirmed by it; sent 0: it needs the whole list */
	bool sent_whole;          /* the last heartbeat had the whole list */
	bool refuses;             /* it has refused that, and gets it again only with the regular heartbeats */
	uint64_t answered_at;
	uint64_t unanswered; /* regular heartbeats since we last heard of it */
	uint64_t *uncovered; /* groups for which its last answer granted nothing */
	size_t nuncovered;
	enum msg_room room;   /* of its disk, at its last answer */
	uint64_t had_room_at; /* its last answer with room for deletes */
	struct buf unfit;     /* heartbeat_ack.unfit of its last answer */
	uint64_t hangs_until; /* its disk counts as hung until then */
	/* its list */
	uint64_t restart_id, upto; /* we have it up to change upto of that start of the peer; 0: not at all */
	struct claim *claims;      /* uthash by group */
	/* as of the last tick */
	bool holds, grants; /* its lease to us, and ours to it, had not expired */
	bool was_away;
};

/* As msg_log_mark. */
struct log_mark {
	uint64_t position;
	size_t n; /* 0: there is no mark */
	struct msg_start start[MARKS_STARTS_TOLD];
};

struct marks_peer {
	uint32_t replica;
	enum msg_standing standing; /* as it said at `heard` */
	uint64_t heard, ask_at;
	/* its mark */
	struct log_mark seen;
	uint64_t record; /* the position of that in our WAL */
	bool unlogged;
	bool answered;     /* since our start it has said whether its log has `seen` */
	uint32_t disputes; /* a third node whose mark, as this peer has it, is forked from ours; 0: none */
	/* our mark, as it has last shown it to us */
	uint64_t checked_start, checked_position;
	bool lacked;
};

/* How far our log and those of the other nodes have come (marks.c). */
struct marks {
	struct msg_start start[MARKS_STARTS_MAX]; /* oldest first; the last is that of this process */
	size_t nstarts;
	uint64_t record;        /* the position of their newest record */
	uint64_t start_end;     /* the end of the first record that has this process; 0: none was appended yet */
	uint64_t voted_end;     /* the end of the last record that a group has appended */
	uint64_t accepted;      /* above the position of the last entry or snapshot, also of earlier processes */
	uint64_t told, tell_at; /* the position that the peers were told; the earliest time for the next */
	uint64_t log_at;        /* when marks of peers are due in the WAL; 0: all are there */
	struct marks_peer *peer;
	size_t npeers;
};

/* See standing.h. */
struct standing {
	enum msg_standing is;
	uint32_t witness, diverged;
	bool retired;
	bool resuming;               /* RESUMED, and the marks that our log lacks are not forgiven yet */
	enum msg_standing logged;    /* what the next start restores */
	uint64_t record, record_end; /* where the WAL has that */
	uint64_t resumed_until;
	/* Until then `doubted` may have served without us: what cannot be compared counts as another history. */
	uint64_t doubt_until;
	uint32_t doubted;
	uint64_t accepted_at; /* when this process last logged an entry; 0: never */
	uint64_t warn_at, refute_at;
};

/* A px message with its entries, as received. */
struct inbound {
	struct px_msg m;
	uint64_t ballots[REPLICA_PAGE_SLOTS];
	struct bytes entry[REPLICA_PAGE_SLOTS]; /* by slot - m.first */
	struct px_config config;
	struct backpressure_note note;
};

struct snap_out;
LIST_HEAD(snap_outs, snap_out);
struct dropped;
STAILQ_HEAD(droppeds, dropped);

struct node {
	struct node_env env;
	struct replica_options opt;
	struct replica_events events;
	void *owner; /* replica_owner */
	struct px_options px_options;
	struct wal *wal;
	struct store store;
	struct attempt *attempt; /* the one under way; NULL: none */
	LIST_HEAD(, attempt) ready_slices;
	uint32_t self; /* our incarnation */
	uint64_t now;
	uint64_t silent_until;
	uint64_t epoch; /* highest fencing epoch obeyed */

	struct group *groups; /* uthash by id */
	uint64_t last_serial;
	TAILQ_HEAD(, group) awake;
	size_t awake_n, awake_left, awake_taken; /* groups awake; still to visit in this round; visited in this tick */
	struct elections elections;
	STAILQ_HEAD(, group) changed;
	const struct group *flushing; /* the group being flushed; it is not added to `changed` again */
	uint64_t nwaiters;
	LIST_HEAD(, group) checking;
	LIST_HEAD(, group) unnoted;
	uint64_t unnoted_since; /* when the oldest of these CHOSEN records became due */

	struct pendings pending;
	size_t pending_bytes;
	struct pendings loopback;     /* messages to ourselves, until the turn ends */
	struct sync_wait *sync_waits; /* a circular array */
	size_t sync_waits_n, sync_waits_head, sync_waits_cap;

	struct px_leases leases;
	struct px_lease lease[REPLICA_PEERS_MAX];
	struct heartbeat_peer peer[REPLICA_PEERS_MAX];
	uint64_t restart_id, list_upto; /* a random number for this process; the newest change of any list */
	size_t list_n;                  /* groups we lead */
	uint64_t heartbeat_at;

	size_t cached;            /* bytes of entries that all groups had in memory at the last tick */
	size_t behind;            /* bytes in their overlays then: how far the stores were behind */
	size_t creating;          /* groups that are not ready yet */
	uint64_t splitting_until; /* until then requests may have to wait for a split */
	size_t log_only;          /* groups with a log_only */
	size_t beginning;         /* groups with a log_only.end */
	size_t installs;          /* groups with an install.end */
	bool holds_chunk_acks;    /* a snapshot may wait for the store */
	struct droppeds dropped;  /* dropped groups whose stores still exist */
	struct msg_cover *left;   /* groups that this node has left, with its last promises; the oldest first */
	size_t nleft;
	uint64_t tick_at, trim_at;       /* earliest times for the next tick, and the next attempt to trim */
	uint64_t started, started_bytes; /* when recovery ended, and how long the log was then */
	uint64_t keeps_until;            /* until then a group waits for autoadmin to set its `keeps` */
	/* trim up to trim_keep once the log is durable up to trim_after; 0: no trim is pending */
	uint64_t trim_keep, trim_after;
	uint64_t redo,
		redo_moved;     /* the redo point (ddb-wal(5)); the end of the log at the last log_trim_advance_redo */
	uint64_t dropped_bytes; /* of groups dropped since the last shrinking began */
	uint64_t shrink_at;     /* when that was */
	uint64_t shrink_upto, shrinks; /* shrink the log up to this position; see log_trim_shrinks */
	LIST_HEAD(, group) by_table[REPLICA_TABLE_BUCKETS]; /* all groups, by the remainder of their table's id */
	struct snap_outs snaps;
	TAILQ_HEAD(, group) barriers; /* groups that keep the rows of a barrier, the newest last */
	size_t nbarriers;
	uint64_t change_log_bytes, change_log_trim_at; /* of all groups; when to search for expired segments next */
	bool change_log_short;                         /* some group may have to copy older changes */

	struct {
		size_t n, canvasses;  /* repair_count; canvasses that have a place */
		uint64_t by_snapshot; /* the group that last had to ask for one */
		bool unexamined;
	} repairs;

	struct past_rows *past; /* NULL: no test asks for stale reads */
	struct backpressure backpressure;
	struct slow_disk slow_disk;
	struct hung_disk hung_disk;
	struct space_node space;
	struct marks marks;
	struct standing standing;
	struct clocks clocks;
	enum msg_clock_verdict logged_verdict; /* of the clocks */
	struct leadership leadership;
	uint64_t stopping;  /* when replica_stop was called; 0 = it was not */
	uint64_t clean_end; /* end of the clean mark; 0 = not written */
	uint64_t alive_end; /* end of the record that voids the last clean mark; no grant leaves before it is durable */

	struct inbound inbound; /* the px message being handled; never two at once */
	struct px_actions actions;
	struct replica_metrics metrics;
};

/* --- turn.c */
void turn_init(struct node *n);
void turn_fini(struct node *n);
/* Call px_persisted with the token once the log is durable up to end. */
void turn_expect(struct node *n, uint64_t group, uint64_t token, uint64_t end);
void turn_durable(struct node *n); /* more of the log is durable: make those calls */
void turn_release(struct node *n); /* send the messages and answers that waited for that */

/* --- wire.c */
bool wire_get(struct bytes body, uint64_t *group, struct inbound *in);
void wire_send(struct node *n, struct group *g, const struct px_msg *m, uint64_t end);
/* Get an accepted entry, from the cache or from the WAL into scratch.  False: it is missing or damaged. */
bool wire_entry(struct node *n, struct group *g, uint64_t slot, struct buf *scratch, struct bytes *out);
/* That entry is unreadable.  The log now begins after it, and a replica that lacks it gets a snapshot. */
void wire_trim_unreadable(struct node *n, struct group *g, uint64_t slot);
void wire_config_to_entry(struct buf *b, const struct px_config *c, uint64_t timestamp);
bool wire_config_of_entry(struct bytes raw, uint64_t slot, struct px_config *out);
uint64_t wire_origin(struct bytes raw); /* of an entry */

/* --- group_state.c */
/* A snapshot, a repair or the copy of the change log has advanced.  Bytes that may yet be discarded do not count. */
void group_copied(struct group *g, uint32_t source, size_t bytes);

/* --- group.c */
struct group *group_new(struct node *n, uint64_t id, uint64_t table, uint32_t schema, struct bytes low,
                        struct bytes high);
void group_set_table(struct node *n, struct group *g, uint64_t table);
/* Start px with the role that the replica's state gives it.  group_act must follow. */
void group_start(struct node *n, struct group *g, struct px_start *start);
void group_free(struct node *n, struct group *g);
void group_act(struct node *n, struct group *g, const struct inbound *in); /* carries out n->actions */
/* Log the chosen entry that follows g->chosen, which another replica has sent.  g must not lead or campaign. */
void group_learn(struct node *n, struct group *g, const struct msg_slot_entry *s);
/* Append the group's description to the WAL, as a record of the kind GROUP, STATE or INSTALLED. */
void group_describe(struct node *n, struct group *g, uint8_t kind, uint64_t slot);
/* Appends an INSTALLED record, which voids the entries up to the slot.  c is a configuration that is chosen. */
void group_describe_skip(struct node *n, struct group *g, uint64_t slot, const struct px_config *c);
uint64_t group_append(struct node *n, struct group *g, uint8_t kind, uint64_t ballot, uint64_t slot, struct bytes body);
/* Transfer the leadership to target, however fit it is; 0: to the member that is most up to date. */
void group_hand_over(struct node *n, struct group *g, uint32_t target);
/* The lowest slot that some member, as far as this leader knows, lacks; UINT64_MAX if we do not lead. */
uint64_t group_lagging(const struct group *g);

/* --- recover.c */
bool recover_run(struct node *n, const struct wal_io *io, const struct wal_options *options, bool *lost);

/* --- create.c and drop.c */
void create_durable(struct node *n);                        /* more of the log is durable: start new groups */
bool drop_is_pending(const struct node *n, uint64_t group); /* it is dropped, but its store still exists */
void drop_items(struct node *n, struct group *g);           /* if the table is deleted: keep only the change log */
void drop_durable(struct node *n);                          /* more of the log is durable: drop stores */
uint64_t drop_left(const struct node *n, uint64_t group);   /* our last promise in a group that we have left; 0: none */
void drop_returned(struct node *n, uint64_t group); /* forget that promise: the group's own records have it now */
void drop_found(struct node *n, struct bytes list); /* recovery: restore these promises from a node_desc */
void drop_fini(struct node *n);

/* --- split.c */
void split_logged(struct group *g, uint64_t slot); /* the entry at slot is a split */
const struct split_child *split_children(struct group *g, size_t *count);
void split_find_next(struct node *n, struct group *g, uint64_t from); /* set split.next, searching from that slot */
void split_chosen(struct node *n, struct group *g);                   /* carry out the splits that are chosen */
bool split_may_apply(const struct node *n, const struct group *g, uint64_t slot);
bool split_is_near(const struct group *g); /* a split is pending, so batches for the store are urgent */
/* Gives the batch of a split its child. */
void split_apply(struct node *n, struct group *g, uint64_t slot, const struct entry *e, struct store_batch *b);
/* The split's two system rows: one names the parent and goes to both groups, the other describes the child. */
struct entry split_as_write(const struct group *g, uint64_t slot, const struct entry *e, struct buf *rows);
/* The store has applied the split.  child: the group that got rows; 0: it is not on this node. */
void split_applied(struct node *n, struct group *g, uint64_t child);
/* g will never give their rows to the children of its splits up to that slot. */
void split_orphan_children(struct node *n, const struct group *g, uint64_t slot);
void split_installed(struct node *n, struct group *g);            /* a snapshot has replaced all rows */
void split_heard(struct node *n, struct group *g, uint32_t from); /* a member has accepted something */
void split_fini(struct group *g);
bool split_was_born_at(const struct group *g, uint64_t time); /* by its store */

/* --- reply.c */
void reply_release(struct node *n, struct group *g);  /* send the answers that are due */
void reply_leased(struct node *n);                    /* the same for all groups that wait for a lease */
void reply_fail_all(struct node *n, struct group *g); /* the leadership has ended */
void reply_expire(struct node *n, struct group *g);

/* --- log_replica.c */
/* Make g a log replica.  rows: ROWS_LOG_ONLY or ROWS_DISCARDING. */
void log_replica_new(struct node *n, struct group *g, enum replica_rows rows, bool begun);
void log_replica_free(struct node *n, struct group *g);           /* g has rows now, or is being freed */
bool log_replica_is(const struct node *n, const struct group *g); /* by the newest chosen configuration */
bool log_replica_waits(const struct group *g);                    /* it does not know yet where its log begins */
bool log_replica_named(const struct group *g, uint32_t replica);  /* is that member a log replica? */
/* For a leader: tell that log replica where its log begins. */
void log_replica_begin(struct node *n, struct group *g, uint32_t replica);
/* A storage replica drops its store, and awaits a snapshot.  A checkpoint must have all that it knows to be chosen. */
void log_replica_discard_rows(struct node *n, struct group *g);
void log_replica_if_stranded(struct node *n, struct group *g); /* an empty member without a leader seeks its rows */
void log_replica_send_want(struct node *n, const struct group *g, uint32_t to, struct msg_log_want m); /* addresses m */
void log_replica_on_want(struct node *n, struct bytes body);
void log_replica_on_told(struct node *n, struct bytes body);
void log_replica_durable(struct node *n); /* more of the log is durable */
void log_replica_tick(struct node *n);
void log_replica_ask(struct node *n, struct group *g); /* ask the storage replicas for their checkpoints */
void log_replica_run(struct node *n, struct group *g); /* drop chosen entries from memory */

/* --- leadership.c */
enum msg_unfitness leadership_unfitness(const struct node *n, const struct group *g,
                                        uint32_t replica); /* for a leader */
/*
 * Our replica is unfit for that reason: transfer the leadership to the fittest member, if that one is fitter.
 * False: there is no such member, we do not lead, or a transfer is under way.
 */
bool leadership_yield(struct node *n, struct group *g, enum msg_unfitness why);
void leadership_tick(struct node *n);

/* --- hung_disk.c */
void hung_disk_tick(struct node *n);
void hung_disk_on_message(struct node *n, struct bytes body);
bool hung_disk_is_log(const struct node *n);                  /* does our log hang? */
uint64_t hung_disk_defer_us(const struct node *n);            /* for px.defer_us */
bool hung_disk_hangs(const struct node *n, uint32_t replica); /* of a peer, or our own */

/* --- slow_disk.c */
void slow_disk_proposed(struct node *n, const struct group *g, uint64_t slot);
void slow_disk_chosen(struct node *n, const struct group *g);
void slow_disk_written(struct node *n);

/* --- skew.c */
void skew_tick(struct node *n);
bool skew_is_far(const struct node *n, uint32_t replica); /* is its clock, or our own, far from the majority's? */
/* Ask for that replica's clock, if it is unknown.  It answers this before a later message sent with the same `end`. */
void skew_ask_first(struct node *n, uint32_t replica, uint64_t end);
void skew_on_ask(struct node *n, struct bytes body);
void skew_on_answer(struct node *n, struct bytes body);

/* --- fresh.c */
void fresh_heard(struct node *n, struct group *g, uint64_t chosen); /* a leader says that this slot is chosen */
void fresh_on_ask(struct node *n, struct bytes body);
void fresh_on_answer(struct node *n, struct bytes body);
/* more is chosen: a CHOSEN record must be durable within FRESH_US */
void fresh_chosen(struct node *n, struct group *g);
void fresh_log_chosen(struct node *n);    /* append the CHOSEN records of all groups now */
void fresh_flush(struct node *n);         /* the same if they are due; at the end of a turn */
uint64_t fresh_due(const struct node *n); /* when they are due at the latest */
void fresh_forget(struct group *g);       /* g is being freed */

/* --- barrier.c */
void barrier_take(struct node *n, struct group *g, uint64_t slot); /* the store has just applied the barrier there */
void barrier_tick(struct node *n);

/* --- log_trim.c */
uint64_t log_trim_unarchived(const struct node *n, const struct group *g); /* its first such slot; UINT64_MAX: none */
bool log_trim_has_room(const struct node *n); /* may the log keep more entries for a repair? */
void log_trim_tick(struct node *n);
void log_trim_advance_redo(struct node *n);    /* past the applied entries.  A NODE record must follow */
bool log_trim_is_ahead(const struct group *g); /* it needs a checkpoint soon, and stays awake until then */
/* ask the store for one, if more was applied since the last */
void log_trim_checkpoint(struct node *n, struct group *g);
void log_trim_dropped(struct node *n, const struct group *g); /* g or its items are dropped: the log may shrink */
void log_trim_durable(struct node *n);

/* --- elections.c */
void elections_init(struct node *n);
void elections_moved(struct node *n, struct group *g); /* g may have become due, or its campaign may have ended */
void elections_watch(struct node *n, struct group *g); /* g may have lost its leader */
void elections_want(struct node *n, uint64_t group);   /* a request was refused because this replica does not lead */
bool elections_is_queued(const struct group *g);       /* then px needs no ticks */
void elections_tick_group(struct node *n, struct group *g); /* gives px its tick */
void elections_tick(struct node *n);
void elections_forget(struct node *n, struct group *g); /* g is being freed */

/* --- heartbeat.c */
void heartbeat_heard(struct node *n, uint32_t replica); /* that node is not away */
bool heartbeat_lapsed(struct node *n);                  /* since the last tick a lease has run out, or a node is back */
uint64_t heartbeat_due(const struct node *n);           /* when a heartbeat has to leave, or a lease runs out */
const struct heartbeat_peer *heartbeat_peer(const struct node *n, uint32_t replica); /* NULL: it is no peer */
void heartbeat_tick(struct node *n);
void heartbeat_flush(struct node *n); /* send changes of our list to the peers that have answered */
void heartbeat_on_beat(struct node *n, struct bytes body);
void heartbeat_on_ack(struct node *n, struct bytes body);
void heartbeat_moved(struct node *n, struct group *g);      /* leadership or promise may have changed */
void heartbeat_list_again(struct node *n, struct group *g); /* announce our leadership again, at once */
void heartbeat_forget(struct node *n, struct group *g);     /* g is being freed */
void heartbeat_fini(struct node *n);
void heartbeat_members(struct node *n, const struct px_config *c); /* add the members as peers */
bool heartbeat_is_member(const struct node *n, uint32_t replica);  /* of any of our groups */
uint64_t heartbeat_granted_until(const struct node *n);

/* --- marks.c */
void marks_found(struct node *n, const struct wal_record *r);          /* recovery has read a WAL_SEGMENT_MARK */
void marks_appended(struct marks *k, uint8_t kind, uint64_t position); /* a group has a record there */
void marks_found_gap(struct marks *k, uint64_t end);                   /* recovery: records before `end` are lost */
void marks_start(struct node *n);                                      /* at the end of recovery */
void marks_on_message(struct node *n, struct bytes body);
void marks_tick(struct node *n);
void marks_flush(struct node *n);
void marks_log(struct node *n, uint64_t keep); /* append the marks that are new, or whose record lies before keep */
/* Have all peers of which we have a mark answered since our start, or had the time for it? */
bool marks_are_settled(const struct node *n);
bool marks_are_heard(const struct node *n); /* has any peer sent its marks to this process? */
enum msg_standing marks_standing_of(const struct node *n, uint32_t replica); /* SOUND if nothing recent is known */
/* A member of which we and one of our leaders have seen different histories, and which has not answered; 0: none. */
uint32_t marks_disputed(const struct node *n);
void marks_forgive(struct node *n); /* the marks that our log lacks no longer count */
void marks_fini(struct node *n);

/* --- standing.c */
bool standing_is_good(const struct node *n); /* it is sound, or has resumed and waits for nothing */
/* Our log lacks a mark that the witness has.  voted: it has accepted entries since it was put back. */
void standing_put_back(struct node *n, uint32_t witness, bool voted);
void standing_doubt(struct node *n, uint32_t peer); /* its log lacks a mark that we have, and it has voted since */
void standing_group_started(const struct node *n, struct group *g); /* after px_init of a new replica */
void standing_found(struct node *n, const struct wal_record *r);    /* recovery has read a WAL_SEGMENT_MARK of slot 0 */
void standing_start(struct node *n);                                /* at the end of recovery */
void standing_log_again(struct node *n, uint64_t keep);             /* if its record lies before keep */
void standing_tick(struct node *n);
uint32_t standing_fingerprint(const struct group *g, const struct px_msg *m); /* ours, for the slot that m compares */
/* False: m is of another history, and must be dropped.  The node may be suspended then. */
bool standing_admits(struct node *n, struct group *g, const struct px_msg *m);

/* --- snap_send.c */
void snap_send_offer(struct node *n, struct group *g, uint32_t replica); /* to a member that has not asked */
void snap_send_keep_log(struct node *n, struct group *g, uint64_t slot); /* for a future member, from that slot on */
void snap_send_on_want(struct node *n, struct bytes body);
void snap_send_on_got(struct node *n, struct bytes body);
void snap_send_stop(struct node *n, const struct group *only); /* end the transfers of one group; NULL: of all */
void snap_send_tick(struct node *n);

/* --- snap.c */
void snap_ask(struct node *n, struct group *g, uint32_t replica);
void snap_ask_as(struct node *n, struct group *g, uint32_t replica, bool is_member); /* as in msg_snap_want */
/* Asks the next source for a snapshot.  Every other call asks `preferred` instead, unless that is 0 or has no rows. */
void snap_ask_next(struct node *n, struct group *g, uint32_t preferred);
bool snap_is_due(const struct node *n, const struct group *g); /* the replica has to ask for a snapshot */
void snap_on_rows(struct node *n, struct bytes body);
void snap_on_holes(struct node *n, struct bytes body);
void snap_tick(struct node *n);
void snap_flush(struct node *n);
bool snap_store_is_behind(const struct node *n); /* too many rows of snapshots wait for the store */
void snap_durable(struct node *n);               /* more of the log is durable */
void snap_installed(struct node *n, struct group *g, const struct store_meta *meta);
void snap_forget_rows(struct group *g); /* free what was noted of the rows received */

/* An inquiry is not a campaign, because it changes no promise. */
static inline bool group_leads_or_campaigns(const struct group *g)
{
	return g->px.state == PX_LEADER || g->px.state == PX_PREPARING;
}

#endif
