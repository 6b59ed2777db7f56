/* replica_impl: what the files of this folder share; nobody else includes it but tests, which look inside. */
#ifndef NODE_REPLICA_REPLICA_IMPL_H
#define NODE_REPLICA_REPLICA_IMPL_H

#include <sys/queue.h>
#include <uthash.h>

#include "paxos/px.h"
#include "proto/msg.h"
#include "replica/change_log/change_log_impl.h"
#include "replica/glog.h"
#include "replica/replica.h"
#include "replica/rows/overlay.h"

#define REPLICA_PEERS_MAX 64          /* other nodes a node holds leases with */
#define REPLICA_LEFT_MAX 4096         /* left groups that are told apart */
#define REPLICA_PAGE_SLOTS 1024       /* entries in one replication message */
#define REPLICA_PAGE_BYTES (1u << 20) /* of entries in one replication message, the first one excepted */

/* --- a group ------------------------------------------------------------------------------------------------------ */

/* A value for a slot that is not in the log yet: proposed, inherited, or a no-op. */
struct staged {
	uint64_t slot;
	struct refbuf *entry; /* the only reference */
	bool fresh;           /* ours: not inherited from another leader */
};

struct waiter;
STAILQ_HEAD(waiters, waiter);

/* How far entries have gone on their way to the store (apply.c). */
struct submitted {
	uint64_t slot;           /* slots up to here are in the batch, or were given to the store */
	uint64_t clock, origin;  /* timestamp and origin of the entry there */
	struct entry_hash hash;  /* after it */
	struct px_config config; /* the newest one at or below it */
};

/* A snapshot that is being received (snap.c). */
struct install {
	uint64_t transfer; /* 0 = none */
	uint32_t from, seq;
	uint64_t heard;
	struct buf last; /* key: rows come in order */
	/* time of a row; after damages everywhere (gather.c) it may be later than that of meta's slot */
	uint64_t newest;
	bool complete; /* and not yet durable in the store; meanwhile the replica does not vote */
	uint64_t end;  /* the store may change over once the log is durable up to here; 0: it was told */
	struct store_meta meta;
};

/* The state at a barrier (hold.c). */
struct barrier {
	struct store_cursor *rows; /* NULL: none is kept */
	struct store_meta meta;
	uint64_t until;
};

/* A group that has got a part of another one's keys. */
struct split_child {
	uint64_t slot, time; /* of the split */
	uint64_t group;
	struct bytes low, high; /* owned, as is */
	struct bytes partition; /* what all is known of it: a message */
};

struct split {
	struct split_child *children; /* by slot */
	size_t n;
	bool known;        /* the store was asked for them */
	uint64_t *parents; /* groups that had some of its keys once, and this one; if parents_known */
	size_t nparents;
	bool parents_known;
	uint64_t next;      /* the first slot behind the chosen ones whose entry is a split; 0: none is */
	uint64_t ours;      /* the slot of the one that we have proposed */
	uint64_t last;      /* of the last one that was chosen in this life of the node */
	uint64_t from, end; /* the store may have slots from `from` on once the log is durable up to `end` */
	/* Of a group that came of a split in this life of the node: */
	uint64_t parent; /* 0: it did not */
	bool unborn;     /* its rows are still the parent's */
	uint64_t born;   /* since when they are its own */
};

/* What a replica without rows knows if it has been a log replica (log_replica.c). */
struct log_only {
	bool begun;     /* it knows where its log begins; before that it does not take part */
	uint64_t asked; /* when it last asked the others */
	/* its log begins behind slot `begin` once that is durable, at `end`; end 0: nothing is under way */
	uint64_t begin, end;
	struct px_config config; /* as of then */
	uint64_t released;       /* the stores of all storage replicas have what comes up to this slot */
	struct {
		uint32_t replica;
		uint64_t slot;
	} stored[PX_MEMBERS_MAX]; /* as the others have told */
};

/* Our own disk, compared with those of others (slow.c). */
struct slow_disk {
	uint64_t group, slot;   /* an entry that we have proposed */
	uint64_t end;           /* of its record; 0: none is watched */
	uint64_t at, chosen_at; /* when it was proposed, and chosen; 0: not yet */
	unsigned times;         /* in a row that the others were much quicker */
	uint64_t until;         /* we should not lead before */
};

/* How much of what is chosen a replica is known to have (fresh.c). */
struct fresh {
	uint64_t until;              /* it is fresh until then, */
	uint64_t wanted, then_until; /* and once it has this slot, until then */
	uint64_t ask_at;             /* no question to the leader before */
	uint64_t told, told_at;      /* the highest slot that a leader has called chosen, and when it did so last */
	bool unnoted;                /* the log does not say yet how far the group has chosen: it is in node->unnoted */
	LIST_ENTRY(group) next;
};

struct group {
	UT_hash_handle hh;
	uint64_t id, table;
	uint32_t schema;
	struct bytes low, high; /* owned; high.n = 0: to the end */
	void *owner;            /* group_owner */

	/* consensus and log */
	struct px px;
	struct px_start *start;  /* owned; what px starts with once the group's creation is durable */
	bool ready;              /* that is so; until then it neither speaks nor listens */
	struct px_config config; /* as chosen; for descriptions in the log */
	struct glog log;
	struct staged *staged;          /* PX_WINDOW of them, by slot % PX_WINDOW; NULL until needed */
	uint64_t logged, logged_origin; /* the slot logged last, and its entry's origin */
	uint64_t last_end;              /* end of the last record this group appended */
	uint64_t state_position;        /* of the record that holds description and promise */

	/* leases (heartbeat.c) */
	uint32_t covered_by;    /* the leader whose list covers this group; 0 = none */
	uint64_t listed;        /* the ballot in which our own list says that we lead it; 0: we do not */
	uint64_t listed_config; /* the slot of its newest configuration then */
	uint64_t listed_at;     /* the change of the list that said so; 0: it was never in it */
	TAILQ_ENTRY(group) listed_next;

	/* rows */
	struct overlay *overlay;
	uint64_t overlay_top;    /* slots up to here are in the overlay (or in the store) */
	struct lock_table locks; /* keys that transactions may have locked */
	uint64_t chosen;         /* px's committed, as far as its actions were carried out */
	struct fresh fresh;
	uint64_t clock;         /* highest timestamp seen in this log */
	uint64_t deleted_clock; /* and of a delete that the store has */

	/* the store */
	/*
	 * The store was damaged, and the log reaches back only to log.base.  Until a snapshot of another replica is
	 * installed, this one votes, but neither leads nor has rows: nothing is in the overlay, and nothing is applied.
	 */
	bool rowless;
	/* owned; not NULL: it has no rows because it is, or was until lately, a log replica */
	struct log_only *log_only;
	uint64_t log_wanted;    /* since when a log replica has asked us where its log begins */
	uint64_t asked;         /* when a snapshot was last asked for */
	uint32_t asks;          /* and how often, of one member after the other */
	struct store_meta meta; /* as last reported by the store */
	struct batch *batch;    /* what the store gets next (apply.c); NULL: nothing */
	size_t batch_bytes;     /* of the last one: the next may have as much */
	struct submitted submitted;
	bool applying;             /* a batch is in flight, */
	uint64_t applying_barrier; /* which ends with a barrier at this slot; 0: it does not */
	bool applying_split;       /* or with a split, */
	uint64_t applying_child;   /* which gives rows to this group; 0: to none here */
	struct barrier barrier;
	TAILQ_ENTRY(group) barrier_link; /* if it keeps one */
	uint64_t apply_since;            /* when the oldest entry behind `submitted` was chosen; 0 = none */
	uint64_t hurried;                /* a reader waits for the store to have this slot */
	uint64_t applying_since;         /* the same, of the batch in flight */
	uint64_t checkpointed;           /* survives a power cut up to here */
	bool checkpointing;
	struct change_log change_log;
	uint64_t archive_from, archive_until; /* an archive needs the log from that slot on; until then it is kept */
	struct install install;
	struct repair *repair; /* owned; NULL: no rows are being put together (gather.c) */
	struct split split;

	struct waiters writes, checks; /* requests: for their slot to be chosen; for a slot and then the lease */
	bool awake;                    /* in node->awake */
	TAILQ_ENTRY(group) awake_next;
	bool changed; /* in node->changed */
	STAILQ_ENTRY(group) changed_next;
};

/* --- all of them -------------------------------------------------------------------------------------------------- */

struct pending;
STAILQ_HEAD(pendings, pending);

/* A group wants to hear of `token` once the log is durable up to `end`. */
struct sync_wait {
	uint64_t end, group, token;
};

/* A leadership in a peer's list that we do not cover. */
struct claim {
	UT_hash_handle hh;
	uint64_t group, ballot; /* ballot 0: we have promised a higher one */
};

/*
 * The other side of a pair of nodes (heartbeat.c).  Changes of a node's list of leaderships are numbered, and a peer is
 * told those that it has not confirmed.
 */
struct heartbeat_peer {
	uint32_t replica;
	/* our list */
	uint64_t nonce, nonce_at; /* our last heartbeat; nonce 0: answered */
	uint64_t sent, taken;     /* changes up to there were sent, and confirmed; taken 0: it needs the whole list */
	uint64_t *uncovered;      /* groups for which its last answer granted nothing */
	size_t nuncovered;
	bool full; /* its disk was, when it answered last */
	/* its list */
	uint64_t life, upto;  /* we have it as of change upto of that life; 0: not at all */
	struct claim *claims; /* uthash by group */
	/* as of the last tick */
	bool holds, grants; /* its lease to us, and ours to it, had not run out */
};

/* A px message with its entries, as received. */
struct inbound {
	struct px_msg m;
	uint64_t ballots[REPLICA_PAGE_SLOTS];
	struct bytes entry[REPLICA_PAGE_SLOTS]; /* by slot - m.first */
	struct px_config config;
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
	uint32_t self; /* our incarnation */
	uint64_t now;
	uint64_t silent_until;
	uint64_t epoch; /* highest fencing epoch obeyed */

	struct group *groups; /* uthash by id */
	TAILQ_HEAD(, group) awake;
	size_t awake_n, awake_left, awake_taken; /* of them; without a turn in this round; with one in this tick */
	unsigned campaigns;      /* groups that are looking for a leader through this node, as of the last round */
	unsigned campaigns_seen; /* and as far as this round has counted them */
	STAILQ_HEAD(, group) changed;
	const struct group *flushing; /* not to be put there */
	uint64_t nwaiters;
	LIST_HEAD(, group) unnoted;
	uint64_t unnoted_since; /* when the first of them came */

	struct pendings pending;
	struct pendings loopback;     /* messages to ourselves, until the turn ends */
	struct sync_wait *sync_waits; /* circular */
	size_t sync_waits_n, sync_waits_head, sync_waits_cap;

	struct px_leases leases;
	struct px_lease lease[REPLICA_PEERS_MAX];
	struct heartbeat_peer peer[REPLICA_PEERS_MAX];
	TAILQ_HEAD(listed, group) listed; /* groups that are or were in our list of leaderships, by their last change */
	uint64_t list_life, list_upto;    /* the number of the newest change */
	size_t list_n;                    /* groups we lead */
	uint64_t heartbeat_at;

	size_t cached;            /* bytes of entries that all groups had in memory at the last tick */
	size_t behind;            /* bytes of their overlays then: what the stores were behind */
	size_t creating;          /* groups that are not ready yet */
	uint64_t splitting_until; /* until then some group may be waited for */
	size_t log_only;          /* groups with a log_only */
	size_t beginning;         /* groups with a log_only.end */
	size_t installs;          /* groups with an install.end */
	struct droppeds dropped;  /* groups whose stores are still there */
	struct msg_cover *left;   /* groups that live on without us, and what we had promised there; the oldest first */
	size_t nleft;
	uint64_t tick_at, trim_at;       /* tick_at: no tick before */
	uint64_t started, started_bytes; /* when the log had been read, and how long it was */
	uint64_t trim_keep, trim_after;  /* collection waits for state records; 0 = none */
	uint64_t dropped_bytes;          /* of groups, since the log was last made to shrink */
	uint64_t shrink_at;              /* when that was */
	uint64_t shrink_upto, shrinks;   /* the log before this position goes, however short it is; log_trim_shrinks */
	struct snap_outs snaps;
	TAILQ_HEAD(, group) barriers; /* groups that keep the state at a barrier, the newest last */
	size_t nbarriers;
	uint64_t change_log_bytes, change_log_trim_at; /* of all groups; when old chapters were looked for */
	bool change_log_short;                         /* some may have to be copied */

	struct slow_disk slow_disk;
	struct clocks clocks;
	struct {
		enum msg_clock_verdict logged;
		uint64_t hand_over_at; /* not before */
	} skew;
	uint64_t stopping;  /* since; 0 = no */
	uint64_t clean_end; /* end of the clean mark; 0 = not written */
	uint64_t alive_end; /* end of the record that voids the last clean mark; no grant leaves before it is durable */

	struct inbound inbound; /* the px message being handled; never two at once */
	struct px_actions actions;
	struct replica_metrics metrics;
};

/* --- replica.c */
void replica_record(struct node *n, bool clean); /* what the log should know of the node */

/* --- turn.c */
void turn_init(struct node *n);
void turn_fini(struct node *n);
/* tell px of the group once that is durable */
void turn_expect(struct node *n, uint64_t group, uint64_t token, uint64_t end);
void turn_durable(struct node *n);               /* the log moved: tell px what it waits for */
void turn_release(struct node *n);               /* and send what waits */
static inline unsigned turn_hash(uint64_t group) /* every message looks its group up */
{
	return (unsigned)(group * 0x9e3779b97f4a7c15u >> 32);
}

/* --- wire.c */
bool wire_get(struct bytes body, uint64_t *group, struct inbound *in);
void wire_send(struct node *n, struct group *g, const struct px_msg *m, uint64_t end);
/* The bytes of an accepted slot: cached, or read back into scratch.  False if they are not to be had. */
bool wire_entry(struct node *n, struct group *g, uint64_t slot, struct buf *scratch, struct bytes *out);
void wire_config_to_entry(struct buf *b, const struct px_config *c, uint64_t timestamp);
bool wire_config_of_entry(struct bytes raw, uint64_t slot, struct px_config *out);
uint64_t wire_origin(struct bytes raw); /* of an entry */

/* --- group.c */
struct group *group_new(struct node *n, uint64_t id, uint64_t table, uint32_t schema, struct bytes low,
                        struct bytes high);
void group_free(struct node *n, struct group *g);
void group_act(struct node *n, struct group *g, const struct inbound *in); /* carries out n->actions */
/* group_desc, for WAL_SEGMENT_GROUP and WAL_SEGMENT_STATE */
void group_describe(const struct group *g, struct buf *out);
uint64_t group_append(struct node *n, struct group *g, uint8_t kind, uint64_t ballot, uint64_t slot, struct bytes body);
/* The lowest slot that some member, as far as this leader knows, lacks; UINT64_MAX if we do not lead. */
uint64_t group_lagging(const struct group *g);
/* For a leader: that member is another one, can lead, and misses nothing. */
bool group_could_lead(const struct node *n, const struct group *g, const struct px_progress *p);

/* --- recover.c */
uint8_t recover_role(const struct group *g, uint32_t self); /* of this replica, by the group's configuration */
bool recover_run(struct node *n, const struct wal_io *io, const struct wal_options *options, bool *lost);

/* --- create.c and drop.c */
void create_durable(struct node *n);                        /* the log moved: groups may be ready */
bool drop_is_pending(const struct node *n, uint64_t group); /* its store is still there */
void drop_items(struct node *n, struct group *g);         /* if its table is deleted, and only the history is wanted */
void drop_durable(struct node *n);                        /* the log moved: stores go */
uint64_t drop_left(const struct node *n, uint64_t group); /* what was promised before the group was left; 0: nothing */
void drop_returned(struct node *n, uint64_t group);       /* the group's own record in the log has that now */
void drop_found(struct node *n, struct bytes list);       /* of a node_desc */
void drop_fini(struct node *n);

/* --- split.c */
void split_logged(struct group *g, uint64_t slot);                    /* there is a split */
void split_find_next(struct node *n, struct group *g, uint64_t from); /* is there one from that slot on? */
void split_chosen(struct node *n, struct group *g);                   /* carry out those that are chosen */
bool split_may_apply(const struct node *n, const struct group *g, uint64_t slot);
bool split_is_near(const struct group *g); /* others wait until the store has what comes before it */
/* The store is about to get the entry.  Returns what the system row of the split has to say. */
struct bytes split_apply(struct node *n, struct group *g, uint64_t slot, const struct entry *e, struct store_batch *b);
/* the store has given the child its rows; 0: nobody */
void split_applied(struct node *n, struct group *g, uint64_t child);
void split_installed(struct node *n, struct group *g);            /* a snapshot has replaced all rows */
void split_heard(struct node *n, struct group *g, uint32_t from); /* a member has accepted something */
void split_fini(struct group *g);

/* --- wait.c */
void reply_release(struct node *n, struct group *g);  /* answer what can be answered */
void reply_fail_all(struct node *n, struct group *g); /* leadership is gone */
void reply_expire(struct node *n, struct group *g);

/* --- log_replica.c */
void log_replica_new(struct node *n, struct group *g, bool begun); /* g has no rows, and is to have only a log */
void log_replica_free(struct node *n, struct group *g);            /* it has rows now, or goes */
bool log_replica_is(const struct node *n, const struct group *g);  /* by the newest configuration that is chosen */
bool log_replica_waits(const struct group *g);                     /* it does not take part yet */
bool log_replica_named(const struct group *g, uint32_t replica);   /* is that one a log replica? */
/* who has rows: replica, or another one */
uint32_t log_replica_instead(const struct node *n, struct group *g, uint32_t replica);
/* the leader tells that one where its log is to begin */
void log_replica_begin(struct node *n, struct group *g, uint32_t replica);
void log_replica_on_want(struct node *n, struct bytes body);
void log_replica_on_told(struct node *n, struct bytes body);
void log_replica_durable(struct node *n); /* the log moved */
void log_replica_tick(struct node *n);
void log_replica_ask(struct node *n, struct group *g); /* what may be deleted? */
void log_replica_run(struct node *n, struct group *g); /* it needs no chosen entries in memory */

/* --- slow.c */
void slow_disk_proposed(struct node *n, const struct group *g, uint64_t slot);
void slow_disk_chosen(struct node *n, const struct group *g);
void slow_disk_written(struct node *n);

/* --- compare.c */
void skew_tick(struct node *n);
/* Ask for its clock, if that is not known.  The answer comes before that to what is sent next with the same `end`. */
void skew_ask_first(struct node *n, uint32_t replica, uint64_t end);
void skew_on_ask(struct node *n, struct bytes body);
void skew_on_answer(struct node *n, struct bytes body);

/* --- fresh.c */
void fresh_heard(struct node *n, struct group *g, uint64_t chosen); /* a leader says that this slot is chosen */
void fresh_on_ask(struct node *n, struct bytes body);
void fresh_on_answer(struct node *n, struct bytes body);
void fresh_chosen(struct node *n, struct group *g); /* more is chosen: the log must say so within FRESH_US */
void fresh_log_chosen(struct node *n);              /* append that now, for all groups */
void fresh_flush(struct node *n);                   /* the same if it is due, at the end of a turn */
uint64_t fresh_due(const struct node *n);           /* when a turn has to end for that */
void fresh_forget(struct group *g);                 /* it goes */

/* --- hold.c */
void barrier_take(struct node *n, struct group *g, uint64_t slot); /* the store has just applied the barrier there */
void barrier_tick(struct node *n);

/* --- collect.c */
void log_trim_tick(struct node *n);
bool log_trim_is_ahead(const struct group *g); /* it needs a checkpoint soon, and is awake until it has one */
void log_trim_checkpoint(struct node *n, struct group *g);    /* ask the store for one, if it lacks something */
void log_trim_dropped(struct node *n, const struct group *g); /* its entries are of no use any more */
void log_trim_durable(struct node *n);

/* --- heartbeat.c */
bool heartbeat_lapsed(struct node *n);        /* a lease has run out since the last tick */
uint64_t heartbeat_due(const struct node *n); /* when a heartbeat has to leave, or a lease runs out */
void heartbeat_tick(struct node *n);
void heartbeat_flush(struct node *n);                      /* tell news to whoever has answered the last */
void heartbeat_on_beat(struct node *n, struct bytes body); /* a heartbeat */
void heartbeat_on_ack(struct node *n, struct bytes body);
void heartbeat_moved(struct node *n, struct group *g);      /* leadership or promise may have changed */
void heartbeat_list_again(struct node *n, struct group *g); /* tell at once that we lead it, once more */
void heartbeat_forget(struct node *n, struct group *g);     /* it goes */
void heartbeat_fini(struct node *n);
void heartbeat_members(struct node *n, const struct px_config *c); /* make sure pairs exist */
uint64_t heartbeat_granted_until(const struct node *n);

/* --- gather.c */
bool repair_tick(struct node *n, struct group *g); /* true: it has read rows */
void repair_on_want(struct node *n, struct bytes body);
void repair_on_left(struct node *n, struct bytes body);
void repair_free(struct group *g);

/* --- snap.c */
void snap_start(struct node *n, struct group *g, uint32_t replica);
void snap_ask(struct node *n, struct group *g, uint32_t replica);
bool snap_is_due(const struct node *n, const struct group *g); /* the replica has to ask for a snapshot */
void snap_on_want(struct node *n, struct bytes body);
void snap_on_rows(struct node *n, struct bytes body);
void snap_on_got(struct node *n, struct bytes body);
void snap_tick(struct node *n);
void snap_durable(struct node *n); /* the log moved */
void snap_installed(struct node *n, struct group *g, const struct store_meta *meta);
void snap_fini(struct node *n, const struct group *only); /* only: NULL = all */

#endif
