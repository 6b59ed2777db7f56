/*
 * The control plane in the simulator: the real core of ddb-autoadmin, those who talk to it, and its oracles.
 *
 *   admin.c            processes of autoadmin, and their faults     calls.c     their connections
 *   member.c           what ddb-node does outside its core          routing.c   memds, and the clients' lookups
 *   operator.c         requests as from routers and `ddb`           schema.c    definitions of tables
 *   operator_tables.c  creates, changes, splits and deletes tables  audit.c     oracle for the catalogue
 *   operator_nodes.c   adds, drains and removes nodes               spread.c    oracle for the places of replicas
 *   operator_balance.c runs and switches balancing                  balance.c   oracle for balancing
 *   nudge.c            barriers and hand-overs, asked for by others
 *   complete.c         the archive; oracle for complete replicas
 *
 * The clients use the table "main".  Operators also work on scratch tables, which have no items.
 * A function named ..._settled says whether all is as it must be after healing; if not, *why says what is wrong.
 */
#ifndef SIM_CONTROL_H
#define SIM_CONTROL_H

#include "home/cluster.h"
#include "sim.h"

/* Connections, as a node or an autoadmin sees them; those of clients are their indexes. */
#define NUDGE_CONN 1000u
#define OPERATOR_CONN 1100u
#define MEMBER_CONN 1200u
#define CALLS_CONN ((uint64_t)1 << 32)

/* --- admin.c */
#define ADMINS_MAX 2u
#define ADMIN_MEMDS SIM_MACHINES_MAX /* a target of calls; the others are the indexes of machines */

void admin_init(struct sim *s);
void admin_fini(struct sim *s);
uint64_t admin_us(const struct sim *s, uint64_t ms); /* how long that is for autoadmin, whose clock is fast */
bool admin_replaces(const struct sim *s);            /* it gives up nodes that are down for long */
void admin_event(struct sim *s, struct sim_event *e);
/* Ask one of the autoadmins; `turn` says which.  If it is not running, the answer has type 0. */
void admin_request(struct sim *s, uint32_t turn, uint64_t conn, uint64_t rid, unsigned type, struct bytes body);
/* A node or memds answers a call. */
void admin_answer(struct sim *s, unsigned target, uint64_t conn, uint64_t call, unsigned type, struct bytes body);
void admin_fault(struct sim *s);                                  /* of an autoadmin, its connections, or memds */
void admin_stall(struct sim *s, unsigned target, uint64_t until); /* no autoadmin reaches the target until then */
void admin_pause(struct sim *s, uint64_t until);                  /* all autoadmins stand still */
void admin_doom(struct sim *s); /* a change begins: the active autoadmin may die after one of its next messages */
void admin_heal(struct sim *s);
bool admin_settled(const struct sim *s, const char **why);

/* --- calls.c: the connections of one process of autoadmin */
struct autoadmin;
struct calls;

/* Events for this process get `admin` and `life`. */
struct calls *calls_new(struct sim *s, uint32_t admin, uint32_t life);
void calls_free(struct calls *c);
void calls_dial(struct calls *c, uint32_t peer, unsigned target);
void calls_hangup(struct calls *c, uint32_t peer);
bool calls_send(struct calls *c, uint32_t peer, uint64_t call, unsigned type, struct bytes body, uint64_t deadline_ms);
void calls_answer(struct calls *c, unsigned target, uint64_t conn, uint64_t call, unsigned type, struct bytes body);
/* An answer has arrived.  False: its call is over, or its connection is broken. */
bool calls_arrived(struct calls *c, uint64_t call);
/* Connect to peers, notice broken connections, and end the calls that are late. */
void calls_poll(struct calls *c, struct autoadmin *core, uint64_t now_ms);
void calls_stall(struct calls *c, unsigned target, uint64_t until); /* messages wait, in both directions */
void calls_reset(struct calls *c, unsigned target);                 /* the connection breaks */
bool calls_flow(const struct calls *c);                             /* no message waits for the end of a stall */
uint32_t calls_admin(uint64_t conn);                                /* whose connection it is */
uint32_t calls_life(uint64_t conn);

/* --- member.c */
struct member_names {
	char name[16], zone[2], addr[16];
};

/* Of the node on machine m.  A machine that is added to the cluster once more has its old name and a new number. */
struct member_names member_names(const struct machine *m);
unsigned member_machine(struct bytes addr); /* the index */
unsigned member_zone(const struct sim *s, uint32_t incarnation);
void member_cluster(const struct sim *s, struct cluster *c); /* the cluster file, as `ddb node` keeps it */
void member_started(struct machine *m);
/* The commands that the host of a node's core answers.  False: this one is for the core. */
bool member_command(struct machine *m, uint64_t conn, uint64_t rid, unsigned type, struct bytes body);
void member_join(struct machine *m); /* ask for an incarnation, and start with it */
void member_joined(struct machine *m, uint64_t rid, unsigned type, struct bytes body);

/* --- routing.c */
void routing_init(struct sim *s);
void routing_fini(struct sim *s);
uint32_t routing_life(const struct sim *s); /* of the process of memds */
void routing_restart(struct sim *s);
void routing_event(struct sim *s, const struct sim_event *e);
/* Clients ask memds for the partitions of their table.  They begin to work when it has any. */
void routing_look_up(struct sim *s);
bool routing_settled(struct sim *s, const char **why);

/* --- operator.c */
void operator_init(struct sim *s);
void operator_fini(struct sim *s);
void operator_wake(struct sim *s, uint32_t index, uint64_t serial);
void operator_answer(struct sim *s, uint32_t index, uint64_t serial, unsigned type, struct bytes body);
/* The catalogue gains or loses a table.  Ends the run unless a request for that was made and not refused. */
void operator_explain(struct sim *s, const char *table, bool created);
bool operator_settled(const struct sim *s, const char **why);

/* --- schema.c */
#define SCHEMA_MAIN "main"
#define SCHEMA_LOCAL 1u /* the id of its local index */

struct schema_index {
	const char *name, *sort; /* the partition key is attribute g; sort: NULL for none */
	uint32_t id;             /* that autoadmin will give it; 0: unknown */
	unsigned projection, partitions;
};

struct schema {
	const char *name;
	unsigned partitions;
	bool ttl, stream, local;
	struct schema_index global[2];
	unsigned nglobals;
};

void schema_init(struct sim *s); /* gives each group of the main table keys that lie in its partition */
struct schema_index schema_global(const struct sim *s, unsigned which); /* of the main table; 0 is the first index */
struct schema schema_main(const struct sim *s, bool first);             /* with the first global index, or without */
/* These return an item in s->build: the body of a request to create a table, or to change the `described` one. */
struct bytes schema_table(struct sim *s, const struct schema *t);
struct bytes schema_add_stream(struct sim *s);
struct bytes schema_add_index(struct sim *s, struct bytes described, const struct schema_index *x);
struct bytes schema_delete_index(struct sim *s, struct bytes described, const char *name);

/* --- audit.c */
struct audit_table { /* one version of a table's row in the catalogue */
	char *name;
	uint64_t id, version;
	struct bytes definition, partitions;
	bool current;
};

void audit_init(struct sim *s);
void audit_fini(struct sim *s);
void audit_entry(struct sim *s, uint64_t slot, const struct entry *e); /* a write of the catalogue is chosen */
/* A node tells a process of autoadmin that its write is chosen in this slot.  It must have held the lease there. */
void audit_written(struct sim *s, uint32_t admin, uint32_t life, uint64_t slot);
uint64_t audit_epoch(const struct sim *s);
/* The pointers are valid until the next entry.  NULL: there is no such row. */
const struct audit_table *audit_row(const struct sim *s, size_t i); /* all that there ever were, the oldest first */
const struct audit_table *audit_table(const struct sim *s, struct bytes name);
const struct audit_table *audit_version(const struct sim *s, struct bytes name, uint64_t version);
bool audit_has(const struct audit_table *t, uint64_t group); /* as a partition */
bool audit_draining(const struct sim *s, const struct machine *m);
bool audit_settled(const struct sim *s, const char **why);

/* --- spread.c */
void spread_placed(struct sim *s, const struct model_group *g);  /* the catalogue has given g its first members */
void spread_changed(struct sim *s, const struct model_group *g); /* a configuration is chosen */
void spread_left(const struct machine *m, const struct model_group *g); /* m has deleted its replica */
bool spread_whole(const struct sim *s);                      /* every group has three members, all with their rows */
unsigned spread_load(const struct sim *s, unsigned machine); /* groups that have a member there, alive or not */
bool spread_may_spare(const struct machine *m);              /* three zones have a node without it */
bool spread_settled(const struct sim *s, const char **why);

/* --- balance.c */
void balance_init(struct sim *s);
void balance_fini(struct sim *s);
void balance_switched(struct sim *s, bool off); /* in the catalogue */
void balance_told_off(struct sim *s);           /* autoadmin has told an operator that balancing is off */
bool balance_is_off(const struct sim *s);
/* After each step of the active autoadmin.  request: the body of MSG_admin, if the step was to take that. */
void balance_look(struct sim *s, const struct autoadmin *core, struct bytes request);
bool balance_has_left(const struct sim *s, uint64_t group, uint32_t incarnation); /* and must not return yet */
bool balance_settled(const struct sim *s, const char **why);

/* --- complete.c */
bool complete_has_archive(const struct sim *s);
void complete_archive(struct sim *s); /* one round; plans the next one */
void complete_trimmed(const struct machine *m, const struct group *g, const struct model_group *model); /* its log begins later */
bool complete_is_archived(const struct sim *s, const struct model_group *g);
bool complete_has_change_log(const struct machine *m, const struct group *g); /* even after a power cut */
void complete_reported(struct machine *m, const struct model_group *model); /* m reports its replica to autoadmin */
void complete_changed(struct sim *s, const struct model_group *g);          /* a configuration is chosen */
void complete_left(const struct machine *m, const struct model_group *g);   /* m has deleted its replica */

/* --- nudge.c */
void nudge_wake(struct sim *s);
void nudge_lead(struct sim *s, unsigned group); /* let another replica lead */

#endif
