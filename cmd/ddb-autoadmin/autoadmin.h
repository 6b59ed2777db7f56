/*
 * autoadmin: the control plane.  Any number may run; a lease in the catalogue elects the active one, and every write to
 * the catalogue checks that lease's epoch in the same log entry, so that a former one changes nothing (DESIGN, D8).
 * DESIGN, Map, says what each file is for.
 *
 * Rows of the catalogue (pk, sk):
 *   "lease"  "autoadmin"   holder N, epoch N, until_ms N (since 1970), length_ms N (earlier versions do not write it)
 *   "meta"   "counters"    table N, group N, incarnation N, version N: the last numbers given out
 *   "node"   INCARNATION   number N, name S, zone S, addr S, retired BOOL, attempt N, wanted S ("draining", "lost";
 *                          missing: active) attempt 1: it was added, and has never joined.  If the newest incarnation
 *                          of a number is retired, the node was removed
 *   "table"  NAME          definition B (an item), partitions B (list of partition messages, as created); the rows of a
 *                          global index are those of a table "#<id of its table>.<id of the index>"; the streams of a
 *                          deleted table those of "#<its id>.stream" (deleted.c)
 *   "drop"   TABLE-ID      groups B (u64 each) of a deleted table that nodes must still drop
 *   "level"  "cluster"     level N, born N (level.c).  Missing: 1 and 1
 *   "event"  PLACE         number N, event S: what has happened, as JSON (events.c)
 *   "split"  CHILD         a split that has begun: table S, id N (the table's), group N, token N (lineage.h), key B
 *                          (missing: the leader chooses).  CHILD is the group that gets the keys from there on.  When
 *                          it has them, the row goes, and the table's row has both partitions
 */
#ifndef AUTOADMIN_AUTOADMIN_H
#define AUTOADMIN_AUTOADMIN_H

#include <sys/queue.h>
#include <uthash.h>

#include "base/metrics.h"
#include "core.h"
#include "data/index.h"
#include "data/table.h"
#include "env/peer.h"
#include "item/item_build.h"
#include "proto/paxos.h"
#include "proto/result.h"

#define AA_NODES_MAX CLUSTER_NODES_MAX
#define AA_INCARNATION_MAX 0xffffffu  /* of a ballot, 24 bits name its replica */
#define AA_ATTEMPT_NONE 1             /* attempts of nodes to join are random */
#define CHANGES_WAITING_MAX 1024      /* changes of the catalogue that wait for their turn */
#define AA_PARTITIONS_MAX 512         /* of a table */
#define AA_TABLES_MAX NODE_GROUPS_MAX /* those of global indexes included */
#define AA_SPLITS_MAX 4               /* at the same time */
/* A table, the tables of all its indexes, old and new, the list of dropped groups, and splits that end with them */
#define CHANGES_OPS_MAX (2 + 2 * INDEX_GLOBAL_MAX + AA_SPLITS_MAX)
#define CHANGES_BYTES_ENOUGH (256u << 10) /* a write of the catalogue that is as large takes no further change */
#define CHANGES_WAIT_MS_MAX 8000          /* a change that waited longer is refused: its client is about to give up */

#define AA_REST_MS_MAX 5000 /* but no change of the cluster goes unnoticed for longer */

struct aa;
struct aa_partition;

/*
 * Work over thousands of groups is done again after so many times the CPU time that it took, for it must not take all
 * of a core.
 */
static inline uint64_t aa_rest_ms(uint64_t took_ms, uint64_t times)
{
	return took_ms * times < AA_REST_MS_MAX ? took_ms * times : AA_REST_MS_MAX;
}

/* --- catalogue.c -------------------------------------------------------------------------------------------------- */

struct catalogue_value { /* the value of :name in an expression */
	const char *name;
	uint64_t v;
};

#define CATALOGUE_OPS_MAX 100 /* operations of a write (messages.def) */

/* Row operations under construction.  If fenced, the first one checks that this autoadmin still has the lease. */
struct catalogue_write {
	struct buf ops; /* list of op */
	size_t n;       /* of them: CATALOGUE_OPS_MAX at most */
};

void catalogue_begin(struct aa *a, struct catalogue_write *w, bool fenced);
/*
 * Begin a row with this key.  The caller adds the other attributes, then calls catalogue_put, and nothing else of cat
 * in between.
 */
struct item_build *catalogue_row(struct aa *a, const char *pk, struct bytes sk);
/* Write the row that catalogue_row began.  condition: expression text, or NULL. */
void catalogue_put(struct aa *a, struct catalogue_write *w, const char *condition);
void catalogue_delete(struct aa *a, struct catalogue_write *w, const char *pk, struct bytes sk);
/*
 * Send w; done(arg, result): OK; CONDITION_FAILED and the like: certainly not carried out; UNKNOWN: perhaps carried
 * out.
 */
void catalogue_commit(struct aa *a, struct catalogue_write *w, void (*done)(void *arg, enum result r), void *arg);
/* An update of one row with an expression; attributes is the row as it is now (or, on CONDITION_FAILED, as it was). */
void catalogue_update(struct aa *a, const char *pk, const char *sk, const char *update, const char *condition,
                      const struct catalogue_value *values, size_t n,
                      void (*done)(void *arg, enum result r, struct bytes row), void *arg);
/* Every row, in key order; each(arg, row) may be called many times, then done(arg, result) once. */
void catalogue_scan(struct aa *a, void (*each)(void *arg, struct bytes row), void (*done)(void *arg, enum result r),
                    void *arg);
bool catalogue_u64(struct bytes row, const char *name, uint64_t *out); /* a number in a row, or in a map of one */
/*
 * The process is about to exit.  Requests that wait for another attempt end now, requests that were sent end in
 * peer_end_calls.
 */
void catalogue_stop(struct aa *a);
void catalogue_tick(struct aa *a);
uint64_t catalogue_tick_at(const struct aa *a); /* of the next attempt; UINT64_MAX: none waits */

/* --- lease.c ------------------------------------------------------------------------------------------------------ */

void lease_tick(struct aa *a);
bool lease_active(const struct aa *a); /* the lease is ours and has not run out by our clock */
void lease_lost(struct aa *a);         /* stop being active: another autoadmin has the lease, or may have it */
void lease_doubt(struct aa *a);        /* renew the lease now, to find out whether it is still ours */

/* --- nodes -------------------------------------------------------------------------------------------------------- */

struct replica_report { /* a node's last report about one of its groups */
	struct aa_node *node;
	struct replica_report *next; /* of the same group, by another node */
	LIST_ENTRY(replica_report) of_node;
	uint64_t group, table, ballot, committed, applied, rows, bytes, config_slot;
	uint32_t leader;
	uint8_t leading;
	uint8_t role; /* PX_LOG: it votes, and has no rows */
	uint32_t nmembers;
	uint32_t member[PX_MEMBERS_MAX];
	uint8_t roles[PX_MEMBERS_MAX]; /* of the members: enum px_role */
	struct bytes ttl;              /* owned, as are: */
	uint64_t indexes;              /* of a leader: the IndexVersion of the indexes that the group maintains */
	struct bytes filled;           /* u32 each: ids of the global indexes that have all items of the group */
	struct bytes locals;           /* list of local_size */
	uint64_t told_at;              /* when an answer to a command told of it; 0: a status did, */
	uint64_t status;               /* with this number of the node's */
};

/*
 * What is wanted of a node.  DRAINING and LOST: its replicas are to be on other nodes.  It is LOST only while it is
 * down.
 */
enum node_wanted { NODE_ACTIVE, NODE_DRAINING, NODE_LOST };

struct aa_node { /* the present incarnation of a node */
	UT_hash_handle hh;
	uint32_t number, incarnation;
	enum node_wanted wanted;
	uint64_t attempt;
	char *name, *zone, *addr;
	struct peer *peer;
	bool polling, known; /* known: the node has reported `states` since it connected */
	bool silent;         /* connected, but it did not answer the last status request */
	uint64_t asked_at, polled_at, log_bytes;
	/* its last status: when it came, and how much CPU time it took to work through */
	uint64_t answered_at, took_ms;
	/*
	 * commands: how many the node has not answered yet.  clean_at: when the newest answered status request was sent
	 * for which there were none.  A group that is missing in such a status was not being created either.
	 */
	unsigned commands;
	bool asked_clean;
	uint64_t clean_at;
	LIST_HEAD(, replica_report) states; /* one a group (replicas.c) */
	size_t nstates;
	uint64_t statuses; /* that it has sent */
	struct aa *a;
	uint64_t up_at;  /* when it was up last, as far as this epoch knows */
	uint64_t listed; /* the list of nodes that it has (aa.listed) */
	/* the cluster's level that it was told last, and that it has noted; 0: none */
	unsigned told_level, noted_level;
	bool changing;         /* a change of `wanted` is on its way to the catalogue */
	bool sick, slow, full; /* it says that its disk hangs, is so slow that others should lead, is full */
	struct {               /* its wall clock (node_clocks.c) */
		bool asking, known;
		uint64_t ask_at;
		enum msg_clock_verdict verdict;
		int64_t ahead_us; /* of the time that the node goes by */
	} clock;
	/* events_watch.c: what was noted last */
	bool was_away, was_there; /* there: in this process's time */
	uint64_t away_at;
	int disk;
	bool version_asked; /* since it connected */
	char version[32];
	uint64_t seen_at; /* when log_replicas.c saw it up and healthy last */
	/* rebalance.c: replicas and leaderships, moves under way counted as done; replicas that are to go elsewhere */
	uint64_t load, leads, surplus;
	struct aa_node *emptiest; /* the node of the same zone with the lowest load; NULL: none takes replicas */
};

void nodes_dial(struct aa *a, struct aa_node *n);
void node_poll_tick(struct aa *a);
struct aa_node *nodes_find(struct aa *a, uint32_t incarnation); /* a present incarnation; NULL: retired or unknown */
bool node_is_up(const struct aa_node *n);                       /* connected, and it answers */
/* This autoadmin has just begun, and some zone's nodes have not connected yet. */
bool nodes_arriving(const struct aa *a);
/* number: of the node, as its certificate says; 0: it has shown none */
void node_join_request(struct aa *a, uint64_t conn, uint32_t number, uint64_t rid, struct bytes body);
void nodes_fini(struct aa *a);

/* --- node_clocks.c ------------------------------------------------------------------------------------------------ */

void node_clocks_ask(struct aa_node *n); /* of a node that is connected, if it is time */

/* --- replicas.c: what nodes have reported of their groups --------------------------------------------------------- */

/* the first report about the group, then ->next; NULL: none */
const struct replica_report *replicas_of(const struct aa *a, uint64_t group);
/* the report of n; NULL: it has no replica */
const struct replica_report *replicas_on(const struct aa_node *n, uint64_t group);
/* a status, asked for at n->asked_at: a list of group_state */
void replicas_reported(struct aa_node *n, struct bytes groups);
void replicas_forget(struct aa_node *n); /* all that n has reported */
/*
 * What a node's answers to commands say of its groups.  It is taken for the node's state until a status arrives that
 * was asked for later.
 *   p       the group's partition; the group is new, so its members are the first ones
 *   leads   the node leads the group, and the group takes requests
 */
void replicas_told_ttl(struct aa_node *n, uint64_t group, struct bytes ttl);
void replicas_told_indexes(struct aa_node *n, uint64_t group, uint64_t version);
void replicas_told_new(struct aa_node *n, uint64_t table, const struct aa_partition *p, bool leads);
void replicas_told_dropped(struct aa_node *n, uint64_t group);

/* --- state.c ------------------------------------------------------------------------------------------------------ */

struct aa_partition {
	uint64_t group;
	struct bytes low, high; /* owned */
	uint64_t ballot;        /* of the first leader */
	uint32_t nmembers;
	uint32_t member[PX_MEMBERS_MAX]; /* as created */
	uint64_t asked_at, told_at;      /* when nodes were last asked to change the members, to maintain indexes */
	uint64_t told_version;           /* of those indexes */
	uint64_t moved_at, left_at; /* when a node was last asked to join or to hand over, and to leave (rebalance.c) */
	uint64_t log_at;            /* and to join for the log (log_replicas.c) */
	uint32_t led_by, told_new;  /* events: who led it last, and who was to be a member */
	uint64_t unled_at;          /* since when nobody leads it; 0: somebody does */
	uint64_t told_slot;         /* in place of one of this configuration */
	uint64_t created_at[PX_MEMBERS_MAX]; /* when each member was last asked to create the group */
	/* the group that it was a part of, 0: none; when this autoadmin learned of that split */
	uint64_t parent, cut_at;
	uint64_t stuck_bytes; /* it had so many when its leader said that it cannot be split */
};

struct aa_table {
	UT_hash_handle hh;
	struct table t;
	struct aa_partition *part;
	size_t nparts;
	bool deleted;             /* it is what is left of a deleted table, for its streams (deleted.c) */
	bool serving;             /* every group is up on a quorum: ACTIVE */
	bool made;                /* in this epoch: so no replica can have moved away unnoticed */
	bool checked;             /* in this epoch it was checked whether the table's groups were ever created */
	struct index_set indexes; /* of t */
	bool told;                /* every group maintains these indexes */
	uint64_t pushed;          /* number of the last push to memds about this table */
	uint64_t full_at;  /* if deleted: since when the disks of one of its partitions are full; 0: they are not */
	uint64_t moved_at; /* when the last step of the table or of an index was tried: ACTIVE, or deleted */
};

struct aa_drop {
	struct aa_drop *next;
	uint64_t table, since; /* since: a->now when this process learned of it */
	size_t n;
	uint64_t *group; /* owned */
};

struct aa_split { /* begun, and not in its table's row yet (splits.c) */
	struct aa_split *next;
	uint64_t child, group, table, token; /* table: its id */
	struct bytes name, key;              /* owned; the table's; where to split, n = 0: the leader chooses */
	bool asked, saving;                  /* an answer of the leader, a write of the catalogue is due */
	uint64_t ask_at;
	enum result result;     /* what the leader said last */
	char *text;             /* owned, as partition is */
	struct bytes partition; /* the child's, once there is one */
	uint64_t time, slot;    /* of the cut (lineage.h) */
};

struct aa_counters {
	uint64_t table, group, incarnation, version;
};

/*
 * A change of the catalogue: build makes a write from the state, done applies it to the state.  Changes that wait at
 * the same time are committed in one write.  Two changes of one write never concern the same table, and each is given
 * the counters that the one before left.
 */
struct change {
	struct change *next;
	struct bytes about; /* name of the table, in arg's memory; n = 0: the change needs a write of its own */
	bool places;        /* it may need nodes for new partitions */
	/* Adds at most CHANGES_OPS_MAX operations.  False: nothing to write; then build has answered and freed arg. */
	bool (*build)(struct aa *a, void *arg, struct catalogue_write *w);
	void (*done)(struct aa *a, void *arg, enum result r); /* frees arg */
	void *arg;
	uint64_t queued_at; /* set by changes_queue */
};

enum troubles_kind { TROUBLES_ARCHIVE, TROUBLES_SCRUB, TROUBLES_QUORUM, TROUBLES_KINDS };

struct aa {
	struct core_env env;
	struct core_options options;
	uint64_t now, tick_at;
	struct peers *peers;
	struct item_build build;
	struct key_hasher *hasher;
	bool stopping; /* the host must not be called any more */
	LIST_HEAD(, catalogue_call) calls;

	uint64_t epoch, until_ms; /* lease */
	bool asking, active, loaded;
	uint64_t loaded_at;
	uint64_t lease_at, lease_asked; /* when to take or renew the lease next; when this was last tried */
	struct aa_other_lease {         /* another autoadmin's, as last seen */
		uint64_t epoch, until_ms;
		uint64_t over_at; /* by our monotonic clock, unless the row changes */
	} other;

	struct aa_node *node[AA_NODES_MAX];
	size_t nnodes;
	struct aa_node *by_incarnation; /* uthash of the same nodes */
	struct aa_replicas *replicas;   /* uthash by group */
	struct aa_node **gone;          /* removed ones, for requests that have not ended */
	size_t ngone;
	uint32_t numbers;  /* the highest that a node has or had */
	uint64_t listed;   /* changes with every change of the list of nodes */
	uint64_t moves_at; /* when to look for moves next */
	size_t moves;      /* of replicas, under way */
	uint64_t logs_at;  /* when to look for groups that need log replicas next */
	/* as of then: log replicas, changes under way, members that get rows */
	size_t logs, logs_changing, logs_filling;
	uint64_t logs_epoch;       /* of that look */
	bool logs_away;            /* a node is away now */
	uint32_t catalogue_leader; /* as last heard */
	size_t catalogue_turn;     /* which node to ask next when that is not known */
	struct aa_partition catalogue;

	unsigned level, born;            /* level.c */
	bool rising;                     /* by itself: on its way to the catalogue */
	bool unsettled;                  /* nodes have reported since reconcile_all was called last (nodes.c) */
	uint64_t settle_at, settle_took; /* when it may be called next; how much CPU time it took */
	struct aa_counters counters;     /* as committed */
	struct aa_counters next;         /* after the write that is being built */
	struct tables_new *making;       /* the tables which that write creates */
	struct aa_table *tables;         /* uthash by name */
	size_t creating;                 /* tables that are not serving */
	size_t deleted;                  /* tables that are */
	uint64_t created_at;             /* when a table was last added, or began to serve */
	bool moving;                     /* some table has an index that is CREATING or DELETING */
	struct aa_drop *drops;
	struct aa_failure *failures; /* uthash by name, oldest first */
	struct aa_split *splits;     /* oldest first, as are: */
	struct aa_split *refused;    /* those that a leader has refused, until whoever asked for them has heard it */
	uint64_t sizes_at;           /* when to look for such next */
	uint64_t hot_at;             /* when to ask nodes for such next */
	struct aa_hot *hot;          /* uthash by group */
	struct change *jobs, **jobs_end;
	size_t njobs;
	bool job_running;
	TAILQ_HEAD(, await) awaits; /* oldest first */

	struct push_link *links; /* push.c */
	size_t nlinks;
	uint64_t pushes;            /* so far */
	uint64_t learn_at, learned; /* discovery.c: when to ask again; the version of the last list */
	bool learning;
	struct events *events;
	uint64_t leaders_at; /* when to look who leads next */
	struct peer *gac;    /* NULL: there is none */
	struct events_limit *limits;
	uint64_t limits_at;
	bool limits_known;           /* what was refused before this process began is not news */
	struct aa_trouble *troubles; /* troubles.c */
	/* the last event of that kind, if it is a beginning and nobody has told of it since */
	char *recalled[TROUBLES_KINDS];
	uint64_t troubles_at, recalled_until;
	struct metrics_count changes, heals, moved, split;
};

static inline uint64_t aa_wall_ms(const struct aa *a)
{
	return a->env.wall_us(a->env.ctx) / 1000;
}

static inline uint64_t aa_cpu_ms(const struct aa *a)
{
	return a->env.cpu_ms(a->env.ctx);
}

void state_load(struct aa *a); /* call it when this autoadmin has got the lease */
void state_clear(struct aa *a);
bool changes_queue(struct aa *a, const struct change *job); /* false: too many wait */
void changes_run(struct aa *a);
void changes_abandon(struct aa *a); /* refuse all changes that wait; nothing of them was carried out */
void state_set_serving(struct aa *a, struct aa_table *t, bool serving);
struct aa_table *state_table(struct aa *a, struct bytes name);
struct aa_table *state_add_table(struct aa *a, struct bytes definition, struct bytes partitions); /* NULL: malformed */
void state_redefine_table(struct aa *a, struct aa_table *t, struct table *new); /* takes ownership; the same name */
void state_remove_table(struct aa *a, struct aa_table *t);
void node_rows_put(struct aa *a, struct catalogue_write *w, const struct aa_node *n, bool retired);
/* copies; replaces an older incarnation of the node */
struct aa_node *nodes_add(struct aa *a, const struct aa_node *like);
void nodes_remove(struct aa *a, struct aa_node *n);
void state_partitions(const struct aa_table *t, struct buf *out); /* list of partition, as created */
/*
 * The partitions of t, of which the one with index `at` keeps the keys below child->low, and child gets the others.
 * They are a new array, and its keys are those of t and of child.  state_split_table takes it, and copies the keys that
 * are new.
 */
struct aa_partition *state_split_partitions(const struct aa_table *t, size_t at, const struct aa_partition *child);
void state_split_table(struct aa_table *t, size_t at, struct aa_partition *parted);
/* its keys are those of m; false: malformed */
bool partition_from_message(const struct msg_partition *m, struct aa_partition *out);

/* --- placement.c -------------------------------------------------------------------------------------------------- */

struct placement_node {
	uint32_t incarnation;
	const char *zone;
	uint64_t load, leads; /* replicas, and those that lead first; placement_group counts its own in */
};

/*
 * Partitions a new table starts with, as the service: 1000 write and 3000 read units each; 4 on demand, but 1 where
 * there are many partitions (`all`) already: each costs memory, files and an election.
 */
size_t placement_partitions(const struct table *t, const struct throughput_limits *f, size_t all);
/* Bounds of partition i of n: the hash space cut evenly; the first low and the last high are empty. */
void placement_range(size_t i, size_t n, struct buf *low, struct buf *high);
size_t placement_zones(const struct placement_node *nodes, size_t n); /* how many there are */
/*
 * One replica a zone, the least loaded node of each, in at most want zones; out[0] is the first leader.  Returns how
 * many.
 */
size_t placement_group(struct placement_node *nodes, size_t n, size_t want, size_t turn, uint32_t *out);

/* --- the rest ----------------------------------------------------------------------------------------------------- */

#define GROUPS_COMMANDS_MAX 256 /* sent at once; the rest follows at the next status */

/*
 * Send the nodes commands for whatever their reports lack of a partition.  t: NULL for the catalogue's.  Returns how
 * many were sent.
 */
unsigned groups_reconcile(struct aa *a, struct aa_partition *p, const struct aa_table *t);
/* the report with the newest configuration; NULL: there is none */
const struct replica_report *replicas_newest(struct aa *a, uint64_t group);
/* that of the replica which has applied most entries; the same */
const struct replica_report *replicas_freshest(struct aa *a, uint64_t group);
/* n gets a snapshot; no vote yet */
bool groups_join(struct aa *a, struct aa_node *n, const struct aa_partition *p, const struct aa_table *t);
/* n will get only the log */
bool groups_join_log(struct aa *a, struct aa_node *n, const struct aa_partition *p, const struct aa_table *t);
void groups_leave(struct aa *a, struct aa_node *n, uint64_t group); /* n is no member (any more): drop its replica */
void groups_hand_over(struct aa *a, struct aa_node *leader, uint64_t group, const struct aa_node *to);
/* Ask the leader to put `new`, in that role, in the place of the member with index `at`; one change at a time. */
void groups_replace(struct aa *a, struct aa_partition *p, const struct replica_report *s, uint32_t at,
                    struct aa_node *new, uint8_t role);
/* NULL: there is none; searches all */
struct aa_partition *state_partition_of(struct aa *a, uint64_t group, const struct aa_table **of);
/* as a member, in the configuration of this report */
bool replicas_has_member(const struct replica_report *s, uint32_t incarnation);
/* the index of a member with only a log; s->nmembers: there is none */
uint32_t replicas_log_member(const struct replica_report *s);
bool replicas_exist(struct aa *a, uint64_t group);              /* some node has a replica */
bool groups_are_up(struct aa *a, const struct aa_partition *p); /* on a quorum of its members, and it takes requests */
struct aa_node *replicas_leader(struct aa *a, uint64_t group);  /* NULL: no leader is known */
bool groups_send_indexes(struct aa *a, struct aa_node *leader, const struct aa_partition *p, const struct aa_table *t);
/* Tell nodes to drop the groups of d.  True when every node has reported that it has none of them. */
bool groups_drop(struct aa *a, const struct aa_drop *d, unsigned *sent);

/* --- proposed.c: unfinished changes of members -------------------------------------------------------------------- */

void proposed_ask(struct aa *a, uint64_t group); /* for a group without a leader */

/* --- rebalance.c: replicas go from node to node ------------------------------------------------------------------- */

void rebalance_tick(struct aa *a);
bool rebalance_can_drain(struct aa *a, const struct aa_node *n); /* is there a place for each replica of n? */
/* groups that have n as a member, or that n has */
size_t rebalance_count_replicas(struct aa *a, const struct aa_node *n);

/* --- hot_splits.c: partitions that use all they may are split ----------------------------------------------------- */

void hot_splits_tick(struct aa *a);
void hot_splits_clear(struct aa *a);

/* --- splits.c: partitions become two ------------------------------------------------------------------------------ */

void splits_tick(struct aa *a);
void splits_request(struct aa *a, uint64_t conn, uint64_t rid, const struct msg_admin *m); /* verb split */
bool splits_may(const struct aa *a, const struct aa_table *t, uint64_t group); /* by itself, without being asked to */
void splits_begin(struct aa *a, struct bytes name, uint64_t group, struct bytes key);
bool split_rows_load(struct aa *a, struct bytes row);
void splits_clear(struct aa *a);
/*
 * The table t is deleted in the write w.  Splits of it that have begun end with it: their groups are added to d, their
 * rows go.
 */
void split_rows_drop(struct aa *a, struct catalogue_write *w, struct aa_drop *d, const struct aa_table *t);
void split_rows_forget(struct aa *a, const struct aa_table *t); /* the write is done */
/* t gets another name in the write w, and its splits go on; split_rows_renamed: the write is done. */
void split_rows_rename(struct aa *a, struct catalogue_write *w, const struct aa_table *t, struct bytes name);
void split_rows_renamed(struct aa *a, const struct aa_table *t, struct bytes name);

/* --- deleted.c: deleted tables stay as hidden ones while their streams can be read -------------------------------- */

/* would t stay?  The first question may raise the level */
bool deleted_is_kept(struct aa *a, const struct aa_table *t);
/* rest: out, the definition of what stays */
void deleted_put(struct aa *a, struct catalogue_write *w, const struct aa_table *t, struct table *rest);
/* the write is done; t is still to go */
struct aa_table *deleted_add(struct aa *a, const struct aa_table *t, const struct table *rest);
struct bytes state_deleted_name(struct bytes definition); /* that it had; n = 0: the table is not deleted */
void retention_expire(struct aa *a);                      /* drops those whose time is over */
/*
 * Verb stream.  m: a table's name; body: the label of a stream, u64.  The answer's body is the name of the hidden table
 * that has it.
 */
void deleted_find(struct aa *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);

/* --- log_replicas.c: log replicas in the place of storage replicas that are away ---------------------------------- */

void log_replicas_tick(struct aa *a);

/* --- troubles.c: what is wrong at present ------------------------------------------------------------------------- */

struct json_write;

/* A trouble begins, or lasts for TROUBLE_KEPT_MS more; with an empty text it is over.  Kind and source name it. */
void troubles_set(struct aa *a, enum troubles_kind kind, struct bytes source, struct bytes text);
void troubles_request(struct aa *a, uint64_t conn, uint64_t rid, const struct msg_admin *m); /* verb trouble */
/*
 * An event from the catalogue, the oldest first.  So a trouble that outlasts an autoadmin begins once, and one that
 * does not gets its end.
 */
void troubles_recall(struct aa *a, struct bytes kind, struct bytes text);
void troubles_tick(struct aa *a);
/* the member "troubles" of the report, if there are any */
void troubles_write(const struct aa *a, struct json_write *w);
void troubles_metrics(const struct aa *a, struct buf *out);
void troubles_clear(struct aa *a);

/* --- failures.c: why restores have failed ------------------------------------------------------------------------- */

/*
 * A table that cannot be filled is deleted.  The reason is an event; this process also tells it to whoever asks for the
 * table.
 */
/* item: it has the reason as Failure, or nothing is noted */
void failures_add(struct aa *a, struct bytes table, struct bytes item);
const char *failures_of(struct aa *a, struct bytes table); /* a message for clients; NULL: none is known */
void failures_forget(struct aa *a, struct bytes table);
void failures_free(struct aa *a);
/* verb restore-event: times are lost */
void failures_request(struct aa *a, uint64_t conn, uint64_t rid, struct bytes text);

/* --- events.c: what has happened ---------------------------------------------------------------------------------- */

#define EVENTS_MAX 10000 /* that are kept */

enum events_of { EVENTS_OF_NOTHING, EVENTS_OF_PARTITIONS, EVENTS_OF_TABLES };

/*
 * Events that differ only in the table or partition become one: its text has the names between `before` and `behind`.
 */
struct event {
	const char *kind; /* a literal, as ddb-events(1) lists them */
	const char *node; /* or NULL */
	enum events_of of;
	struct bytes table;
	uint64_t partition;
	const char *before, *behind; /* behind: or NULL */
};

void events_open(struct aa *a);
void events_clear(struct aa *a); /* forget what was read from the catalogue; what is yet to be written stays */
void events_free(struct aa *a);
void events_add(struct aa *a, const struct event *e); /* not while another autoadmin is active, or for hidden tables */
void events_say(struct aa *a, const char *kind, const char *node, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));
bool events_load(struct aa *a, struct bytes row);
void events_loaded(struct aa *a);
void events_tick(struct aa *a);
/*
 * Append lines of JSON: those behind number `after`, and of them only the newest `most`; 0: all.  True: there are more.
 */
bool events_print(const struct aa *a, uint64_t after, uint64_t most, struct buf *lines);
void events_request(struct aa *a, uint64_t conn, uint64_t rid, const struct msg_admin *m); /* verb events */
/* verb event: of a deployment */
void events_record_request(struct aa *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
bool events_member(const char *line, const char *name, struct buf *out); /* a string in a line; replaces *out */

/* events_watch.c */
void events_watch_tick(struct aa *a);
void events_recall(struct aa *a, const char *line); /* one that was read from the catalogue; the oldest first */
/* groups_replace has asked for this. */
void events_watch_replaced(struct aa *a, struct aa_partition *p, const struct replica_report *s, uint32_t at,
                           const struct aa_node *new, uint8_t role);

/* events_limits.c */
void events_limits_open(struct aa *a);
void events_limits_tick(struct aa *a);
void events_limits_free(struct aa *a);

/* --- discovery.c: nodes of other hosts ---------------------------------------------------------------------------- */

void discovery_tick(struct aa *a);

/* --- level.c: which formats may be written ------------------------------------------------------------------------ */

void level_first(struct aa *a, struct catalogue_write *w); /* of a new cluster */
bool level_load(struct aa *a, struct bytes row);
/*
 * May formats of this level be written, and can all nodes that are up read them?  In a cluster that was made by a
 * version of this level the answer is true a moment after the first question.  Only a node that has noted the level
 * (noted_level) is to write them.
 */
bool level_may(struct aa *a, unsigned level);
/* the cluster's level, or the higher one to which level_may would raise it now */
unsigned level_reach(const struct aa *a);
void level_request(struct aa *a, uint64_t conn, uint64_t rid, struct bytes body); /* an item: Level N */
void level_tell(struct aa *a, struct aa_node *n);                                 /* n is up */

/* --- node_admin.c: what is asked of nodes ------------------------------------------------------------------------- */

void node_admin_request(struct aa *a, uint64_t conn, uint64_t rid, const struct msg_admin *m); /* verbs node-... */
void wanted_set(struct aa *a, struct aa_node *n, enum node_wanted wanted);                     /* by autoadmin itself */
const char *nodes_wanted_name(enum node_wanted wanted);

/* the next steps of t and of its indexes, as far as they are possible now */
void reconcile_table(struct aa *a, struct aa_table *t);
void reconcile_drop(struct aa *a, const struct aa_drop *d);
void reconcile_all(struct aa *a);

/*
 * Answer a request that created or changed t when t is ready: it takes requests, no index is CREATING or DELETING, and
 * every memds that is up has this definition.  After a second it is answered in any case.
 */
void await_table(struct aa *a, uint64_t conn, uint64_t rid, struct bytes answer, const struct aa_table *t);
/*
 * Answer a request that deleted a table when no node that is up has groups of it, and every memds that is up knows that
 * it is deleted.
 */
void await_drop(struct aa *a, uint64_t conn, uint64_t rid, struct bytes answer, const struct aa_drop *d);
void await_dropped(struct aa *a, uint64_t table); /* the nodes have dropped the groups of the table with this id */
void await_flush(struct aa *a);                   /* answer whatever can be answered now */
void await_end(struct aa *a);                     /* answer everything */

void admin_dispatch(struct aa *a, uint64_t conn, uint64_t rid, struct bytes body);
void reply_admin(struct aa *a, uint64_t conn, uint64_t rid, enum result r, const char *text, struct bytes body,
                 bool more);
enum table_status tables_status(const struct aa_table *t);                    /* as users see it */
void tables_describe(struct aa *a, struct aa_table *t, struct item_build *b); /* definition with status and counts */
void tables_describe_as(struct aa *a, const struct aa_table *t, enum table_status status, struct item_build *b);
void tables_count(struct aa *a, const struct aa_table *t, uint64_t *rows, uint64_t *bytes);
bool state_is_hidden(struct bytes name); /* a table that requests cannot name */
void tables_not_found(struct aa *a, uint64_t conn, uint64_t rid, struct bytes name); /* answers so */
/* The row of a table; condition as of catalogue_put. */
void state_put_table(struct aa *a, struct catalogue_write *w, struct bytes name, struct bytes definition,
                     struct bytes partitions, const char *condition);
void tables_create(struct aa *a, uint64_t conn, uint64_t rid, struct bytes body);
/* write ACTIVE into the catalogue, unless it says so */
void tables_create_activate(struct aa *a, const struct aa_table *t);

struct tables_new {              /* tables that one change of the catalogue creates */
	struct tables_new *next; /* of another change in the same write */
	size_t n;
	struct {
		struct bytes definition, partitions; /* owned */
	} v[1 + INDEX_GLOBAL_MAX];
};

/*
 * Give the table `asked` an id, nodes for its replicas, and a row in w.  Sets t to its definition, which the caller
 * frees.  If the result is not RESULT_OK, *text says why, or is NULL.
 */
enum result tables_make(struct aa *a, struct catalogue_write *w, struct bytes asked, struct tables_new *new,
                        struct table *t, const char **text);
/* The tables of those global indexes of t that have none yet. */
enum result tables_make_indexes(struct aa *a, struct catalogue_write *w, const struct table *t, struct tables_new *new,
                                const char **text);
void tables_make_done(struct aa *a, struct tables_new *new); /* the entry is chosen: add the tables to the state */
void tables_make_fini(struct tables_new *new);

/* --- quotas.c */
/* May so much be provisioned?  new is a table to be created or changed.  False: why says what is too much. */
bool quotas_allow(struct aa *a, const struct table *new, char *why, size_t size);

/* --- tables_index.c */
/*
 * Give t's new indexes their ids, tables and status.  old is the definition before, n = 0: the table is new.  False:
 * the change is not allowed, because it changes the key or projection of an index, or removes one that was not
 * DELETING.  level: as of tables_stream_list.
 */
bool tables_index_number(struct table *t, struct bytes old, unsigned level, uint64_t wall_ms);
/* defines the table of x's rows */
void tables_index_define(struct item_build *b, const struct table *t, const struct index *x);
/* for group_indexes: all but DELETING ones */
void tables_index_for_groups(struct aa *a, const struct aa_table *t, struct item_build *b);
/* both lists, with rows and bytes */
void tables_index_describe(struct aa *a, const struct aa_table *t, struct item_build *b);
bool tables_index_is_list(struct bytes name);
bool tables_index_any(struct bytes definition);        /* does it have indexes? */
bool state_indexes_changing(const struct aa_table *t); /* is an index CREATING or DELETING? */
/* A change for tables_update: an index that is CREATING becomes ACTIVE, one that is DELETING is removed. */
void tables_index_step(const struct aa_table *t, const struct index *x, struct item_build *b);

/* --- tables_stream.c */
bool tables_stream_any(struct bytes definition); /* does it have a stream, or had it one a day ago? */
/* an earlier version of ddb has enabled a stream: groups do not know it */
bool tables_stream_is_due(struct bytes definition);
unsigned tables_stream_level(struct bytes definition); /* that its newest stream needs */
/*
 * Add Streams as they are now that the definition has changed; old is the one before.  A new stream gets the format of
 * `level`.  True: groups must be told.
 */
bool tables_stream_list(struct item_build *b, struct bytes definition, struct bytes old, unsigned level,
                        uint64_t wall_ms);
/* its streams can be read, in ms since 1970; 0: it has none */
uint64_t tables_stream_until(const struct aa *a, const struct aa_table *t);
bool tables_stream_has(const struct aa *a, const struct aa_table *t, uint64_t label); /* and it can be read */
void tables_stream_for_groups(struct bytes definition, struct item_build *b);         /* for group_indexes */
void tables_stream_describe(const struct aa_table *t, struct item_build *b);
/*
 * Answer ListStreams, the newest first: label, u64, and table's name of each.  m: the name of a table, or none for all;
 * body: the last stream that the asker has, in the same form but for the length of the name.
 */
void tables_stream_find(struct aa *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);

/*
 * Deleting tables: tables_drop_add adds the groups of t to d, and tables_drop_put writes d as a row in w.  When the
 * entry is chosen, tables_drop_forget removes the table from the state, and tables_drop_begin takes ownership of d.
 */
void tables_drop_add(struct aa_drop *d, const struct aa_table *t);
void tables_drop_put(struct aa *a, struct catalogue_write *w, const struct aa_drop *d);
void tables_delete(struct aa *a, struct bytes name); /* by autoadmin itself */
void tables_drop_forget(struct aa *a, struct bytes name);
void tables_drop_begin(struct aa *a, struct aa_drop *d);
/*
 * Apply change to the definition old: set its attributes, and remove those that are NULL in change.  The Version in
 * change names the definition that the change was made from; if old has another one, the result is RESULT_STALE_SCHEMA.
 * RESULT_OK: *out is the new definition, with the given version.  RESULT_INVALID: the result would be no definition.
 */
enum result tables_update_apply(struct item_build *b, struct bytes old, struct bytes change, uint64_t version,
                                struct table *out);
void tables_update(struct aa *a, uint64_t conn, uint64_t rid, struct bytes name, struct bytes change);

/* Create the ledger, for the first router that needs it.  Answers like a create: IN_USE if the ledger is there. */
void ledger_make(struct aa *a, uint64_t conn, uint64_t rid);

void push_open(struct aa *a);
void push_table(struct aa *a, struct aa_table *t, bool gone);
bool push_heard(const struct aa *a, uint64_t pushed); /* every memds that is up knows what this push said */
void push_nodes(struct aa *a);
struct peer *push_memds(const struct aa *a); /* one that is up; NULL: none is */
bool push_send_nodes(struct aa *a, struct peer *to, uint64_t timeout_ms,
                     void (*done)(void *arg, enum core_outcome outcome, unsigned type, struct bytes body), void *arg);
void push_all(struct aa *a); /* everything again, to everybody */

void report_write(struct aa *a, struct buf *out);

#endif
