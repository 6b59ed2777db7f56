/*
 * sim: machines, disks, a network, clocks and clients, all simulated, around the real cores of ddb-node and ddb-autoadmin.
 *
 *   main.c     the counts, and when a seed is valid         world.c    time, events, the course of one seed
 *   machine.c  a machine: clock, process, crash, restart    costs.c    what work costs a node
 *   post.c     messages between machines                    chaos.c    faults
 *   times.c    wall clocks                                  client.c   clients: requests and answers
 *   judge.c    checks the nodes after every step            model.c    oracle: state of the items, and possible answers
 *   bank.c     transactions, whose coordinators may die     books.c    oracle for the transactions
 *   bank_put.c messages of the transactions                 derive.c   oracle for the indexes
 *   program.c  expressions                                  stale.c    bounds for eventually consistent reads
 *   control.h  the files around autoadmin                   past.c     oracle for the stream
 *   copies.c   disks that are put back from a copy          disks.h    the files that judge what the disks have
 * The disk, the store, the queue of events and the running of many seeds are in t/lib.
 *
 * Everything that happens follows from the seed: there is one queue of events and one stream of random numbers (misses
 * have their own), and no decision depends on a pointer or a real clock.
 * Times are microseconds of true time, except for those of a machine's clock.
 */
#ifndef SIM_SIM_H
#define SIM_SIM_H

#include "base/bytes.h"
#include "cmd/ddb-node/log/wal.h"
#include "cmd/ddb-node/node.h"
#include "cmd/ddb-node/replica/replica_impl.h"
#include "proto/entry.h"
#include "data/key.h"
#include "proto/msg.h"
#include "program.h"
#include "t/lib/agenda.h"
#include "t/lib/disk.h"
#include "t/lib/store_mem.h"

#define SIM_MACHINES_MAX 6
#define SIM_BASES_MAX 4              /* groups of the table */
#define SIM_SHELVES_MAX 3            /* then groups of global indexes: one or two of the first index, one of the second */
#define SIM_GROUPS_MAX (SIM_BASES_MAX + SIM_SHELVES_MAX)
#define SIM_MODELS_MAX 32            /* then the catalogue's group, and those of scratch tables, which have no items */
#define SIM_IDS_MAX 64               /* above the numbers of all groups */
#define SIM_CLIENTS_MAX 64
#define SIM_REGISTERS 12             /* keys of a group with a single value */
#define SIM_LISTS 4                  /* keys of a group with a list */
#define SIM_KEYS (SIM_REGISTERS + SIM_LISTS)
#define SIM_COLLECTION 4              /* keys of one partition key */
#define SIM_LIST_MAX 24              /* a list with about so many elements is deleted */
#define SIM_INCARNATIONS_MAX 128
#define SIM_ID_BYTES PROGRAM_ID_BYTES
#define SIM_WALL_S 1700000000ull     /* the time of all wall clocks, roughly, when a run begins */
#define SIM_CALM_ENOUGH 4u            /* from this degree of chaos_calm on, clients neither pause nor meet a cap */
#define SIM_NEVER UINT64_MAX

#define MS 1000u
#define SEC 1000000u
#define U(x) ((unsigned long long)(x))      /* for printf */

/* The key of an item: its group's letter, a letter or digit of its collection, and a text as its sort key. */
#define SIM_KEY_MAX 40
struct sim_key {
	uint8_t p[SIM_KEY_MAX];
	size_t n;
};

static inline struct bytes sim_key_view(const struct sim_key *k)
{
	return (struct bytes){ k->p, k->n };
}

/* --- counts, printed at the end ----------------------------------------------------------------------------------- */

#define SIM_COUNTS(X)                                                                                                  \
	X(steps) X(messages) X(lost) X(duplicated) X(cut_off) X(clogged) X(late_answers)                               \
	X(proposals) X(expired) X(acked) X(maybes) X(refused_conditions) X(strong_reads) X(eventual_reads) X(scans)               \
	X(slots) X(leaders) X(serving_checks) X(configurations) X(snapshots) X(collections) X(drops)                   \
	X(lulls) X(kills) X(power_cuts) X(blackouts) X(mid_step_crashes) X(clean_stops) X(pauses) X(partitions) X(clogs)        \
	X(disk_errors) X(store_errors) X(slow_disks) X(torn_writes) X(lost_writes) X(undone_names) X(bit_flips)        \
	X(damaged_logs) X(lost_logs) X(spoilt_stores) X(holes) X(spoilt_everywhere) X(wipes) X(put_backs) X(handoffs) X(returns) \
	X(clock_jumps) X(beside_far_clock) X(restarts) X(resignations)                                                 \
	X(tx_begun) X(tx_prepares) X(tx_commits) X(tx_cancels) X(tx_conflicts) X(tx_late) X(tx_reads) X(tx_deaths)      \
	X(tx_one_phase) X(tx_fences) X(tx_inquiries) \
	X(tx_recovered) X(log_replicas) X(log_forgets) X(cut_links) X(touches) X(moved_keys) X(splits) X(feeds) X(fed_changes) \
	X(passed_on) X(follower_reads) X(index_reads) X(last_resorts) X(remembered)                                    \
	X(throttled) X(fills) X(local_scans) X(barriers) X(held) X(changes) X(histories) X(whole_histories)     \
	X(epochs) X(admin_deaths) X(admin_pauses) X(stalls) X(resets) X(fenced) X(memds_restarts) X(pushes) X(joins)   \
	X(tables_created) X(tables_deleted) X(indexes_filled) X(indexes_deleted) X(streams_kept) X(moves)              \
	X(ambushes) X(nodes_added) X(nodes_drained) X(nodes_removed) X(nodes_lost) X(grown) X(placed_on_dead) \
	X(missed) X(disk_refused) \
	X(queued) X(held_writes) X(background) X(heat_reports) X(heat_transfers) X(heat_moves) X(heat_splits) X(partings)   \
	X(space_moves) X(count_steps) X(plans) X(steps_run) X(switched_off) X(convergence_ms) X(archived) X(complete_checks) \
	X(key_changes) X(discards) X(unfit_answers) X(overlapping_faults) X(weakest_hit) X(destroyed_rows) X(destroyed_records) X(destroyed_entries) X(joint_drains)

struct sim_counts {
#define X(name) uint64_t name;
	SIM_COUNTS(X)
#undef X
};

/* --- events ------------------------------------------------------------------------------------------------------- */

enum sim_event_kind {
	SIM_MESSAGE,                 /* to a node, from another */
	SIM_REQUEST,                 /* to a node, from a client */
	SIM_COMMAND,                 /* to a node, from autoadmin */
	SIM_ANSWER,                  /* to a client */
	SIM_DISK,                    /* a write and its sync are done */
	SIM_WRITTEN,                 /* and the loop hears of it */
	SIM_RESTED,                  /* the disk takes the next one */
	SIM_STORE,                   /* the store's thread does something */
	SIM_REPORT,                  /* and the loop hears of it */
	SIM_FETCH,                   /* the disk has answered the reads of one wait */
	SIM_TICK,
	SIM_TURN,                    /* end of a turn of the loop */
	SIM_RESUME,                  /* end of a pause */
	SIM_START,                   /* a machine comes up */
	SIM_CLIENT,                  /* a client wakes */
	SIM_TIMEOUT,                 /* a client gives up waiting */
	SIM_ADMIN,                   /* an autoadmin starts, or its timer fires */
	SIM_ADMIN_REQUEST,           /* to an autoadmin, from an operator or a node that joins */
	SIM_ADMIN_ANSWER,            /* to an autoadmin, from a node or memds */
	SIM_MEMDS,                   /* to memds, from an autoadmin */
	SIM_OPERATOR,                /* an operator wakes, or gives up waiting */
	SIM_NUDGE,                   /* the scrubber of nudge.c wakes */
	SIM_ARCHIVE,                 /* the archive of complete.c wakes */
	SIM_FAULT,
	SIM_PHASE,                   /* look whether this part of the run is over */
	SIM_BANK,                    /* a teller wakes, or looks whether its answers have come */
	SIM_ECHO,                    /* a message of a transaction arrives once more */
	SIM_READER,                  /* the reader of stale.c wakes */
	SIM_HEATER,                  /* and that of costs.c */
};

struct sim_packet {
	unsigned type;
	uint32_t n;
	uint8_t body[];
};

struct sim_event {
	uint64_t at;
	enum sim_event_kind kind;
	uint32_t machine;            /* index; or client */
	uint32_t life;               /* of the process it is for, where that matters */
	uint64_t a, b;               /* by kind: replica meant, conn, rid */
	struct sim_packet *packet;   /* owned */
};

/* --- machines ----------------------------------------------------------------------------------------------------- */

#define STALE_SAMPLES 12

/* What the replicas of a machine knew to be chosen (stale.c). */
struct stale {
	uint64_t started;            /* the process, by the machine's clock */
	uint64_t stepped;            /* when it did something last */
	uint64_t appended, appended_at;          /* an end of the log that is not durable yet, and since when */
	uint64_t steady_since;       /* neither process nor disk has stood still */
	struct { uint64_t at, chosen[SIM_GROUPS_MAX]; } sample[STALE_SAMPLES];   /* the newest first */
	uint32_t incarnation;        /* that stopped, and what it must know when it starts: */
	uint64_t knew[SIM_GROUPS_MAX];
};

/* The time of a node's process that its work has taken (costs.c). */
struct meter {
	uint64_t reading;            /* of its stopwatch */
	uint64_t owed_us;            /* by the next work for a replica */
	uint64_t measured_at, idle_us, busy_us;  /* busy_us: not yet passed to the node */
	struct debt { uint64_t since, us; } debt[SIM_BASES_MAX];
};

/* What a log has of one group (holding.c). */
struct logged {
	uint64_t first;              /* 0: the machine has no such replica */
	uint64_t durable, top;       /* the last slot that is chosen and synced; the last that is accepted */
	uint64_t known;              /* the last that the replica knows to be chosen */
	struct px_config proposed;
	bool is_replaced;            /* its rows are about to be replaced by a snapshot, or discarded */
};

struct machine {
	struct sim *s;
	uint32_t index, incarnation;             /* incarnation 0: it has to ask autoadmin for one */
	uint32_t number;             /* of its node; 0: it is not part of the cluster */
	uint64_t attempt;            /* to join; 0: none is under way */
	uint32_t peers;              /* a bit for each machine that its process has heard of */
	bool gone;                   /* it is destroyed, and does not start any more */
	bool up, stopping;
	uint64_t key;                /* of its host; KEYRING_NONE until it encrypts */
	uint32_t life;
	struct node *node;
	struct disk disk;
	uint64_t submitted_at, slow_until;       /* of the disk: its job; writes take long until then */
	struct store_mem *store;

	enum crash dying;            /* the process is dead: nothing leaves it any more; buried when the step is over */
	uint64_t down_us;
	uint64_t sends_left;         /* it dies after that many messages; SIM_NEVER */
	uint64_t paused_until;
	struct sim_event *backlog;               /* what came while it was paused */
	size_t nbacklog, cap_backlog;
	bool turn_due, store_due, report_due;
	size_t fetches_due;

	uint64_t boot_at, clock_at_boot, rate;   /* per mille */
	uint32_t boots;
	char boot_id[16];
	int64_t wall_skew;
	bool missed_clock;           /* a question of this process about clocks, or its answer, has not arrived (times.c) */
	uint64_t random;

	struct logged logged[SIM_MODELS_MAX];    /* when its process ended */
	bool damaged;                /* its log is damaged or put back, and it has not recovered from that (damage.c) */
	uint64_t damaged_chosen[SIM_MODELS_MAX];
	struct copy *copy;           /* of its disk (copies.c); NULL: there is none */
	bool flipped;                /* not yet seen by a recovery */
	bool rots;                   /* it goes on with a log that is damaged: others must be whole until it has come back */

	struct stale stale;
	struct meter meter;

	/* judge: as of this life */
	uint64_t seen_chosen[SIM_MODELS_MAX], seen_submitted[SIM_MODELS_MAX], led[SIM_MODELS_MAX];
	uint64_t base[SIM_MODELS_MAX];           /* of the log when this life began */
	uint64_t seen_held[SIM_MODELS_MAX];      /* the last barrier at which it kept its rows */
};

/* What an incarnation has said, which no crash may undo. */
struct replica_word {
	uint64_t promised;
	uint64_t acked_ballot, acked;            /* ACCEPTED up to a slot */
	uint64_t acked_before;                   /* the highest slot in any earlier ballot */
	uint64_t led;                            /* ballot, and in which life */
	uint32_t led_life;
	bool there;                              /* it has the group */
	bool left;                               /* the group is not here any more */
	bool kept_rows;                          /* at its last report as a member */
	uint64_t complete_from;                  /* its first slot when it reported with rows and change log; 0: it never has */
	uint64_t covered_at[SIM_MACHINES_MAX];   /* when each machine last answered it while that had all its data (full.c) */
	bool had_rows;                           /* at any time since it has the group */
	uint64_t lost_upto;                      /* the slot that was chosen when a fault last took its store */
	bool discarding;
	uint64_t discarded;                      /* the slot of the rows that it has discarded last */
};

struct identity {
	uint32_t machine;
	uint32_t number;                         /* of its node; 0: the incarnation has not been given out */
	bool used;                               /* a machine has had it */
	bool founded;                            /* it has had a replica of the catalogue */
	bool retired;                            /* in the catalogue */
	bool given_up;                           /* it is retired, or has ever counted as lost */
	struct replica_word word[SIM_MODELS_MAX];
};

/* --- clients, and what they want ---------------------------------------------------------------------------------- */

enum op_kind {
	OP_PUT, OP_PUT_NEW, OP_CAS, OP_ADD, OP_APPEND, OP_DELETE, OP_DELETE_IF, OP_MULTI, OP_WRITES,
	OP_GET = OP_WRITES, OP_GET_EVENTUAL, OP_SCAN, OP_SCAN_EVENTUAL,
};
enum op_state { OP_OPEN, OP_DONE, OP_REFUSED, OP_MAYBE, OP_NEVER };      /* NEVER: certainly not carried out */
enum test_kind { TEST_NONE, TEST_ABSENT, TEST_EXISTS, TEST_EQUAL };

struct op {
	uint8_t kind, state, group;
	uint8_t test, tested;                    /* which key the condition is on: index in key */
	uint8_t returns;
	uint8_t key[3];                          /* MULTI: put, delete, check */
	uint8_t attempts;
	uint32_t client, expect;                 /* TEST_EQUAL: id */
	uint32_t pad;
	uint64_t floor;                          /* slots up to here were known to somebody when it began; or see stale_floor */
	uint64_t slot;                           /* where it was chosen; 0 = not */
	uint64_t began;
	uint64_t ends;                           /* what it puts expires then, seconds since 1970; 0: never */
	/* scans */
	uint8_t reverse, limit;
	bool local, fetch;                       /* of the local index, in the collection of key[0] */
	bool capped;                             /* asked with a cap */
};

struct client {
	uint32_t index, op;                      /* 0: none */
	uint32_t target;                         /* machine asked */
	bool waits;                              /* to ask again */
	uint32_t next;                           /* of the things to be read when all is healed */
};

/* --- the model ---------------------------------------------------------------------------------------------------- */

struct version {
	uint64_t slot;
	uint32_t id;                             /* op; 0: deleted by nobody in particular */
	bool there;
	uint32_t count;                          /* attribute n */
	uint64_t ends;                           /* attribute t; 0: none */
	uint32_t list_at, list_n;                /* in model_group.elements */
};

struct model_key {
	struct version *v;
	size_t n, cap;
};

struct model_slot {
	uint64_t entry;                          /* a hash */
	struct entry_hash state;
	uint64_t timestamp;
	uint64_t ballot;                         /* in which it was seen to be chosen first */
	uint64_t chosen_at;                      /* and when */
	uint32_t id;                             /* op, 0 = none */
	int8_t deleted;                          /* key deleted by an entry that names no op; -1 = none */
	bool destroyed;                          /* a fault has taken its last copy before the archive had it */
	bool claimed;                            /* and the one who did it is known */
	uint64_t held;                           /* a hash of the rows that some replica keeps since this barrier; 0: none does */
};

struct model_group {
	unsigned index;                          /* in sim.group */
	uint64_t id, table;                      /* as the catalogue has given them out; 0: it has not yet */
	uint64_t parent;                         /* the group that is split to make it; 0: none */
	uint64_t indexes;                        /* IndexVersion, as chosen */
	uint8_t hash;                            /* the first byte of its items' keys */
	bool dropped;                            /* the catalogue has given it up: nothing is checked any more */
	struct model_slot *slot;                 /* [0] is before the first */
	size_t n, cap;
	struct model_key key[SIM_KEYS];
	uint32_t *elements;
	size_t nelements, cap_elements;
	struct px_config *config;                /* as chosen */
	size_t nconfigs;
	bool born;                               /* it has members: the catalogue has placed it, or its parent is split */
	bool has_lost_rows;                      /* a fault has taken the last copy of blocks_doomed */
	bool ttl;                                /* attribute t is its items' time to live */
	uint64_t floor;                          /* highest slot that somebody was told of */
	uint64_t archived;                       /* the archive needs no slot up to this one */
	uint32_t seen[SIM_KEYS];                 /* last value read or written, as far as clients know */
};

/* --- the bank: accounts of all groups, whose balances add up to 0 --------------------------------------------------- */

#define BANK_ACCOUNTS 5              /* keys of a group with a balance, */
#define BANK_KEYS 7                  /* and without */
#define BANK_OPS_MAX 5
#define BANK_TELLERS_MAX 6

struct bank_state {                      /* of a key: what its item holds */
	bool there, money;
	int b;                           /* balance */
	uint32_t v, w;                   /* the transaction, and the plain write, that changed it last; 0 = none */
};

struct bank_version {
	uint64_t slot;
	struct bank_state is;
};

struct bank_key {
	struct bank_version *v;
	size_t n, cap;
	uint32_t holder;                 /* the transaction that has locked it; 0 = none */
	uint64_t held_slot;
	struct bank_state next;          /* once that commits */
};

enum bank_kind { BANK_ADD, BANK_PUT, BANK_DELETE, BANK_CHECK };
enum bank_test { BANK_ANY, BANK_ABSENT, BANK_EXISTS, BANK_EQUAL, BANK_ZERO };

struct bank_op {
	uint8_t group, key, kind, test;
	int8_t amount;
	int put;                         /* BANK_PUT: the balance */
	uint32_t expect;                 /* BANK_EQUAL */
	bool done;                       /* its commit is chosen */
};

struct bank_tx {                         /* or a plain write: then op[0] alone */
	bool plain, refused;             /* refused: said to be certainly not done */
	bool direct;                     /* with beside: its first row says C, and it writes none to cancel */
	bool beside;                     /* its prepares do not wait for its row in the ledger */
	uint8_t nops, ledger;            /* ledger: group; in one phase, that of all keys */
	char state;                      /* in the ledger, or in its session, as chosen; 0 = not there */
	uint64_t session, home;          /* in one phase: its session, and the id of the group that got it; else 0 */
	struct bank_op op[BANK_OPS_MAX];
	uint64_t timestamp;
	uint64_t floor[SIM_GROUPS_MAX];
};

struct bank_part {                       /* of what a teller asks: one group's */
	bool wanted, done, again;
	uint8_t attempts;
	uint64_t sent;
};

struct bank_seen {
	bool locked;
	uint64_t slot;
	struct bank_state is;
};

struct teller {
	uint32_t tx;                     /* 0: none */
	uint8_t stage, serial, pokes, rounds;
	bool failed, commit;
	uint64_t time;                   /* of a conflict; 0 = none */
	struct bank_part part[SIM_GROUPS_MAX];
	struct bank_seen seen[2][SIM_GROUPS_MAX][BANK_KEYS];
	char told;                       /* by the ledger */
	uint64_t session;                /* whose last transaction has a known outcome; 0: none */
};

struct bank {
	uint32_t ntellers;
	struct teller teller[BANK_TELLERS_MAX];
	struct bank_tx *tx;
	size_t ntxs, cap_txs;
	struct bank_key key[SIM_GROUPS_MAX][BANK_KEYS];
	bool read;                       /* everything, after healing */
	uint64_t served_at;              /* when some group was not served last, after healing */
};

/* --- the world ---------------------------------------------------------------------------------------------------- */

enum phase { PHASE_REPAIRABLE, PHASE_HEAL, PHASE_VERIFY, PHASE_CUT, PHASE_UNLIMITED, PHASE_OVER };

struct knobs {                                   /* rolled for each seed */
	unsigned loss_permille, duplicate_permille, far_permille, client_loss_permille;
	uint64_t delay_us, far_us;
	uint64_t copy_us;                        /* further delay of the pages of snapshots and change logs */
	uint64_t sync_us, store_us;
	unsigned miss_permille, stuck_permille;  /* reads of stores that miss; fetches that take seconds */
	uint64_t fetch_us;
	unsigned turn_permille;                  /* a turn takes in more than one event */
	uint64_t fault_us;                       /* between faults, on average */
	unsigned calm;
	unsigned weight[32];
	unsigned leader_permille;                /* faults that look for a leader */
	uint64_t think_us;
	uint64_t burst_us;                       /* all clients ask at once, that often; 0 = they do not */
	unsigned pad_max;
	unsigned read_permille;
	uint64_t timeout_us;
	unsigned tellers, die_permille;
	unsigned reset_permille;                 /* messages of autoadmin that break their connection */
	unsigned doom_permille;                  /* changes in the course of which autoadmin dies */
};

struct paid {                                    /* for writes with a cap, in the newest leadership of a group */
	uint64_t ballot, since, halves;          /* halves of a write unit */
};

struct programs {
	struct program absent, exists, equal, append, add, add_bare;
	struct program zero, amount[7], touch, pending, unfenced, commit, cancel;
};

struct sim {
	uint64_t seed, now, steps, hash;
	struct dice dice, fetch_dice;
	enum phase phase;
	uint64_t phase_at, phase_steps;
	bool trace;
	struct agenda agenda;

	struct knobs k;
	struct node_options options;
	uint64_t first_bytes, segment_bytes;
	unsigned checkpoint_every;

	uint32_t nmachines, nzones, ngroups, nmodels, nclients;
	bool grows;                              /* the cluster begins with one node */
	bool shrinks;                            /* each zone has two machines, and one of each is drained at the same time */
	bool streamed;                           /* the table has a stream */
	uint32_t nbases, nshelves, nfirst;       /* ngroups of the two kinds; shelves of the first global index */
	bool indexed, serving;                   /* serving: clients may begin */
	uint64_t serving_steps;                  /* since when */
	struct derive *derive;                   /* NULL: not indexed */
	struct past *past;                       /* NULL: not streamed */
	struct machine machine[SIM_MACHINES_MAX];
	struct identity identity[SIM_INCARNATIONS_MAX];
	struct model_group group[SIM_MODELS_MAX];        /* [ngroups] is the catalogue's */
	struct model_group *by_id[SIM_IDS_MAX];
	struct admins *admins;
	struct audit *audit;
	struct balance *balance;
	struct routing *routing;
	struct operators *operators;
	struct client client[SIM_CLIENTS_MAX];
	struct op *op;
	size_t nops, cap_ops;
	uint32_t believed[SIM_GROUPS_MAX];       /* the machine that leads, as far as clients know */
	/* The group that comes of a split, of the one before it: an index, never 0; 0: none does.  Clients ask the old one until they hear of it. */
	uint32_t late;
	uint64_t home[SIM_BASES_MAX];            /* the group that has these keys, as far as clients know */
	const struct programs *programs;
	struct item_build *build;
	struct bank bank;

	const char *why_not_healed;              /* at the last look */
	uint64_t why_since;
	uint64_t changed_at;                     /* when a configuration was last chosen */
	uint64_t lull_until;                     /* clients begin nothing before */
	uint64_t cut_until[SIM_MACHINES_MAX][SIM_MACHINES_MAX], clog_until[SIM_MACHINES_MAX][SIM_MACHINES_MAX];
	uint64_t arrival[SIM_MACHINES_MAX][SIM_MACHINES_MAX];    /* of the last message that was sent */
	uint64_t copy_arrival[SIM_MACHINES_MAX][SIM_MACHINES_MAX];       /* the same for slow copies */
	uint32_t units;                          /* write.cap of clients' writes; 0: none */
	struct paid paid[SIM_MODELS_MAX];
	bool written_since[SIM_GROUPS_MAX];      /* a write succeeded after healing */
	uint64_t leaders[SIM_MODELS_MAX];        /* highest ballot seen leading */
	uint64_t led[SIM_MODELS_MAX];            /* the same when one link was cut */
	uint64_t yielded_at[SIM_MODELS_MAX];     /* when a leader last handed over, for its wrong clock or for autoadmin */
	uint64_t wall_max_s;                     /* the latest wall time that any node has read */
	bool times_excused;                      /* a leader with a wrong clock knew no other one */
	uint64_t season;                         /* of the heat (costs.c) */
	struct sim_counts count;
};

/* --- world.c */
void world_run(struct sim *s);                                   /* one seed; s is zero but for seed and programs */
void world_free(struct sim *s);
void world_at(struct sim *s, uint64_t at, struct sim_event e);   /* takes over e.packet */
struct sim_packet *world_packet(unsigned type, struct bytes body);
uint64_t world_random(struct sim *s);
uint64_t world_below(struct sim *s, uint64_t n);
bool world_chance(struct sim *s, unsigned permille);
uint64_t world_spread(struct sim *s, uint64_t mean);             /* roughly exponential */
uint64_t world_lot(const struct sim *s, uint64_t what);          /* a random number that depends only on the seed and `what` */
void world_fail(const struct sim *s, const char *fmt, ...) __attribute__((format(printf, 2, 3), noreturn));
void world_say(const struct sim *s, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void world_show(const struct sim *s, const char *who, unsigned type, struct bytes body);

uint64_t world_home(const struct sim *s, unsigned group);        /* whom clients ask for its keys */
uint64_t world_table(const struct sim *s, unsigned group);
void world_hint(struct sim *s, unsigned group, uint64_t home);   /* somebody heard that this group has them */

/* --- machine.c */
struct disk_host machine_disk_host(struct machine *m);
uint64_t machine_clock(const struct machine *m);
uint64_t machine_wall_us(const struct machine *m);
void machine_boot(struct machine *m);                            /* a new clock */
bool machine_has_old_keys(const struct machine *m);
void machine_start(struct machine *m);
void machine_event(struct machine *m, struct sim_event *e);      /* one of those that are for a node */
void machine_stop(struct machine *m);                            /* as by SIGTERM */
void machine_die(struct machine *m, enum crash how, uint64_t down_us);   /* the process dies at the end of the step */
void machine_bury(struct machine *m);                            /* remove a process that has died */
void machine_wipe(struct machine *m);                            /* while down: wipe the disk; it must join anew */
void machine_start_in(struct machine *m, uint64_t us);           /* unless it is up by then */
struct machine *machine_of(struct sim *s, uint32_t incarnation); /* NULL: no machine has that incarnation */
bool machine_paused(const struct machine *m);
void machine_pause(struct machine *m, uint64_t us);
void machine_resume(struct machine *m);

/* --- times.c */
void times_boot(struct machine *m);              /* sets its wall clock */
void times_jump(struct machine *m);              /* its wall clock does, or that of another machine */
void times_read(const struct machine *m);        /* its node reads the wall clock */
void times_chosen(struct sim *s, uint64_t group, uint64_t slot, uint64_t timestamp);
uint64_t times_expired_s(const struct sim *s);   /* items that end later must not have expired */

/* --- costs.c */
bool costs_are_hot(const struct sim *s);
bool costs_force_split(const struct sim *s);                     /* autoadmin makes the late group unasked */
void costs_read(struct sim *s);                                  /* one read; plans the next one */
void costs_started(struct machine *m);
void costs_arrive(struct machine *m, unsigned type, struct bytes body);   /* before the node gets a request or a message */
bool costs_in_background(struct machine *m, unsigned type);      /* is this request to yield to others? */
void costs_measure(struct machine *m);                           /* with each tick */
struct bytes costs_censor(struct machine *m, struct bytes report, struct buf *out);   /* pressure_told as autoadmin gets it */

/* --- post.c */
uint64_t post_delay(struct sim *s);                              /* of a message */
void post_send(struct machine *from, uint32_t replica, unsigned type, struct bytes body);
void post_request(struct sim *s, uint32_t machine, uint64_t conn, uint64_t rid, unsigned type, struct bytes body);
void post_answer(struct machine *from, uint64_t conn, uint64_t rid, unsigned type, struct bytes body);

/* --- blocks.c */
void blocks_damage(struct machine *m, const struct model_group *model, unsigned part, unsigned parts); /* different parts share no key */
void blocks_damage_collection(struct machine *m, const struct model_group *model);    /* the items of one partition key */
struct doomed { uint8_t from[2], until[2]; };
struct hole blocks_doomed(const struct sim *s, const struct model_group *g, struct doomed *memory);   /* those items */
bool blocks_may_lose(const struct sim *s, const struct model_group *g);               /* faults may take their last copy */
bool blocks_is_lost(const struct sim *s, const struct model_group *g, struct bytes key);
bool blocks_is_key_lost(const struct sim *s, const struct model_group *g, unsigned key);
void blocks_judge(struct machine *m);
bool blocks_settled(const struct sim *s, const char **why);

/* --- full.c */
enum msg_room full_room(const struct machine *m);
void full_tick(struct machine *m);
void full_told(const struct machine *from, struct bytes body); /* it sends a log_told */
bool full_may_discard(const struct machine *m, const struct model_group *g);   /* it has begun to, or has been told enough */
void full_judge(struct machine *m, const struct group *g, struct replica_word *w);

/* --- chaos.c */
void chaos_roll(struct sim *s);
void chaos_asked(struct sim *s, struct bytes body); /* a log_want is sent */
void chaos_discarding(struct machine *m);
/* Kinds of SIM_FAULT.  CHAOS_ANY: any fault; it also plans the next one. */
enum chaos { CHAOS_ANY, CHAOS_STRIKE, CHAOS_LULL, CHAOS_STOP, CHAOS_PLOT, CHAOS_SPOIL, CHAOS_AMBUSH, CHAOS_DRAIN };
void chaos_fault(struct sim *s, enum chaos what, uint32_t machine);
void chaos_created(struct machine *m, const struct group *g);    /* m has a new replica, durably */
void chaos_heal(struct sim *s);
void chaos_depose(struct sim *s);                                /* kill some leader */
void chaos_calm(struct sim *s, unsigned degree);
void chaos_cut(struct sim *s, uint64_t until);                   /* one link, one way or both, between a leader and another machine */
void chaos_unleash(struct sim *s);                               /* begin the part without limits */
void chaos_down(struct machine *m, enum crash how, uint64_t us); /* it crashes now, if it is up, and starts after that time */

/* --- damage.c */
void damage_flip(struct machine *m);                             /* bits flip in its log */
void damage_spoil(struct machine *m);                            /* its store loses blocks, or the rows of whole groups */
void damage_put_back(struct machine *m);                         /* its disk is restored from a copy, if it has one */
bool damage_destroy(struct machine *m);                          /* its disk is gone, if the others can repair that */
void damage_weakest(struct sim *s);                              /* hits the only member of some group that is up to date */
void damage_recovered(struct machine *m, bool lost);             /* m has started; lost: it has given up its incarnation */
void damage_look(struct sim *s);                                 /* is the damage repaired? */

/* --- copies.c */
uint64_t copies_want(const struct machine *m);                   /* its process ends; not 0: pass that to copies_take */
void copies_take(struct machine *m, uint64_t end);               /* it has ended */
bool copies_has_witnesses(struct machine *m);                    /* it has a copy, and peers have seen it further on */
void copies_put_back(struct machine *m);                         /* after that, while it is down */
bool copies_needs_witness(const struct machine *m);              /* a copy that is in use has yet to hear from it */
bool copies_in_use(const struct machine *m);                     /* it runs from a copy, under its old incarnation */
bool copies_admit(struct machine *m, const struct sim_event *e); /* false: the event is lost */
void copies_sent(const struct machine *m, const struct msg_px *p);
bool copies_step(struct machine *m);                             /* checks its standing; returns copies_in_use */
void copies_free(struct machine *m);

/* --- client.c */
struct programs *client_programs(void);
void client_programs_free(struct programs *p);
uint32_t client_reads(const struct sim *s);                      /* how many reads of a group follow when all is healed */
void client_put_group(struct sim *s, uint64_t id);               /* add attribute g to the item under construction, sometimes */
void client_wake(struct sim *s, uint32_t client);
void client_timeout(struct sim *s, uint32_t client, uint32_t op, uint32_t attempt);
void client_answer(struct sim *s, uint32_t client, uint64_t rid, unsigned type, struct bytes body);

/* --- bank_put.c: the bank's messages; each returns its type */
void bank_programs(struct programs *p);
void bank_programs_fini(struct programs *p);
struct sim_key bank_put_key(const struct sim *s, unsigned group, unsigned key);   /* of an account */
unsigned bank_put_begin(struct sim *s, uint32_t tx, struct buf *out);
unsigned bank_put_prepare(struct sim *s, uint32_t tx, unsigned group, struct buf *out);
unsigned bank_put_decide(struct sim *s, uint32_t tx, bool commit, struct buf *out);
unsigned bank_put_ask(struct sim *s, uint32_t tx, struct buf *out);
unsigned bank_put_finish(struct sim *s, uint32_t tx, unsigned group, bool commit, struct buf *out);
unsigned bank_put_commit(struct sim *s, uint32_t tx, struct buf *out);
unsigned bank_put_inquire(const struct sim *s, uint32_t tx, bool cancel, struct buf *out);
unsigned bank_put_read(const struct sim *s, unsigned group, struct buf *out);
unsigned bank_put_scan(const struct sim *s, unsigned group, bool reverse, struct buf *out);  /* all accounts, strongly */
unsigned bank_put_plain(struct sim *s, uint32_t tx, struct buf *out);

/* --- bank.c */
#define BANK_CONN 2000u
void bank_init(struct sim *s);
void bank_fini(struct sim *s);
void bank_wake(struct sim *s, uint32_t teller, uint32_t tx, uint8_t serial);
void bank_echo(struct sim *s, uint32_t tx, uint8_t group, bool finish);
void bank_answer(struct sim *s, uint32_t teller, uint64_t rid, unsigned type, struct bytes body);

/* --- books.c */
bool books_own(struct bytes key);                                /* is it the key of an account? */
void books_entry(struct sim *s, struct model_group *g, uint64_t slot, const struct entry *e);
bool books_read(struct bytes item, struct bank_state *out);
bool books_same(const struct bank_state *a, const struct bank_state *b);
bool books_holds(const struct bank_op *op, const struct bank_state *is);
const struct bank_state *books_newest(const struct sim *s, unsigned group, unsigned key);
/* Was there such a state at floor or later? */
bool books_was(const struct sim *s, unsigned group, unsigned key, uint64_t floor, const struct bank_state *is);
bool books_failed(const struct sim *s, const struct bank_op *op, uint64_t floor);        /* could op's test fail at floor or later? */
bool books_settled(const struct sim *s, const char **why);       /* nothing is locked, and all committed transactions are finished */
void books_held(const struct machine *m, const struct group *g); /* checks that the node's lock table has all locked keys */
void books_totals(struct sim *s, uint32_t tx, struct bank_seen (*seen)[BANK_KEYS]);      /* checks that seen fits one moment since tx began */

/* --- derive.c */
void derive_init(struct sim *s);
void derive_fini(struct sim *s);
bool derive_projects_all(const struct sim *s);                   /* does the local index project all attributes? */
bool derive_is_item(struct bytes key);                           /* an item; not a row of an index, nor a system row */
void derive_entry(struct sim *s, struct model_group *g, uint64_t slot, const struct entry *e);
void derive_filled(struct sim *s, unsigned group);
uint64_t derive_fed(const struct sim *s);                        /* since when some index lacks a change; SIM_NEVER: none does */
bool derive_settled(struct sim *s, const char **why);            /* every index has exactly the rows that follow from the items */

/* --- past.c */
#define SIM_STREAM 1u                                            /* the label of the table's stream, if it has one */
void past_init(struct sim *s);
void past_fini(struct sim *s);
void past_entry(struct sim *s, const struct model_group *g, const struct entry *e);
bool past_settled(struct sim *s, const char **why);              /* all histories are whole again; ends the run if one is wrong */

/* --- stale.c */
#define STALE_CONN 999u
uint64_t stale_floor(const struct model_group *g, uint64_t began);       /* the slots that an eventually consistent read must have */
void stale_read(struct sim *s);                                  /* one read; plans the next one */
void stale_answered(struct machine *m, uint64_t rid, struct bytes body);
void stale_step(struct machine *m);
void stale_stopped(struct machine *m);
void stale_started(struct machine *m, bool flipped);

/* --- judge.c */
void judge_step(struct machine *m);
void judge_sent(struct machine *m, unsigned type, struct bytes body);
void judge_paid(struct machine *m, const struct op *op, struct bytes body);     /* m answers a write with a cap */
void judge_reported(struct machine *m, struct bytes body);       /* m sends its status to autoadmin */
void judge_started(struct machine *m);
bool judge_converged(struct sim *s, const char **why);
bool judge_served(const struct sim *s);                          /* every group has a leader that may serve, and wrote after healing */
void judge_equal(struct sim *s);                                 /* replicas with the same applied slot have equal stores */

/* --- model.c */
struct model_group *model_add(struct sim *s);                     /* the next one of sim.group */
struct model_group *model_of(const struct sim *s, uint64_t id);   /* NULL: the catalogue has not given that number out */
bool model_lives(const struct model_group *g);                    /* born, and not dropped */
const struct px_config *model_config(const struct model_group *g);       /* the newest that is chosen */
void model_fini(struct model_group *g);
bool model_row_next(struct bytes *rest, struct entry_row *row);   /* the next row that is an item's */
void model_chosen(struct sim *s, struct model_group *g, uint64_t slot, struct bytes raw);
const struct px_config *model_governing(const struct model_group *g, uint64_t slot);
uint64_t model_entry_hash(struct bytes raw);
bool model_ends(uint64_t ends, uint64_t now_s);                   /* an item with this attribute t has expired */
bool model_leftover(const struct sim *s, const struct model_group *g, uint64_t now_s);        /* some item in g has expired */
/* Keys of a group.  Only the first two bytes of the hash are not 0, so the keys have the order of their texts. */
struct sim_key model_spell(const struct model_group *g, char collection, struct bytes sort);
bool model_unspell(const struct model_group *g, struct bytes key, char *collection, struct bytes *sort);
struct sim_key model_key(const struct model_group *g, unsigned key);
void model_put_key(struct item_build *b, struct bytes key);      /* put the key's attributes into b */
/* Check answers.  Each function ends the run if no order of events explains the answer. */
void model_written(struct sim *s, struct op *op, uint32_t id, const struct msg_written *m);
void model_refused(struct sim *s, struct op *op, uint32_t id);
void model_got(struct sim *s, struct op *op, uint32_t id, const struct msg_got *m);
void model_page(struct sim *s, struct op *op, uint32_t id, const struct msg_page *m);

#endif
