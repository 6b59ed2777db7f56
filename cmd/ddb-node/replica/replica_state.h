/*
 * replica_state: the state of a replica, and what it may do in it.  Source: cmd/ddb-node/replica/DESIGN, States.
 * Only replica_state.c changes a struct replica_state.  The predicates that read it are in replica_impl.h.
 */
#ifndef NODE_REPLICA_REPLICA_STATE_H
#define NODE_REPLICA_REPLICA_STATE_H

struct node;
struct group;

/* What the replica has of its group's rows. */
enum replica_rows {
	ROWS_LOADED,     /* they are in its store, which may have holes */
	ROWS_UNLOADED,   /* the same, but damage hides its resident rows or its locks, and it has not read them */
	ROWS_UNBORN,     /* it is the child of a split, and its rows are still the parent's */
	ROWS_MISSING,    /* it has lost them, or never got them from its parent, and waits for a snapshot */
	ROWS_LOG_ONLY,   /* it is a log replica, or was one and waits for a snapshot */
	ROWS_DISCARDING, /* it drops its outdated store as soon as the record that says so is durable */
	ROWS_DISCARDED,  /* it has done that, and waits for a snapshot and for the room to store it */
	ROWS_STATES,
};

enum replica_phase {
	PHASE_CREATING,   /* px is not started: the record of its creation is not durable, or it is unborn */
	PHASE_RUNNING,    /* it may be receiving a snapshot, which is built beside its rows */
	PHASE_INSTALLING, /* it has received a whole snapshot, and waits for the store to make that durable */
	PHASES,
};

enum replica_trait {
	STATE_VOTES = 1 << 0,    /* it handles the messages of Paxos */
	STATE_APPLIES = 1 << 1,  /* it applies chosen entries to its store */
	STATE_LEADS = 1 << 2,    /* it may campaign */
	STATE_ANSWERS = 1 << 3,  /* it may read its rows for a request */
	STATE_READY = 1 << 4,    /* group_is_ready */
	STATE_HAS_ROWS = 1 << 5, /* group_has_rows */
	STATE_ROWLESS = 1 << 6,  /* nothing goes into its overlay or its store until a snapshot is installed */
	STATE_LOG_ONLY = 1 << 7, /* it is rowless, has a struct log_only, and is a log replica in the WAL */
};

struct replica_state {
	enum replica_rows rows;
	enum replica_phase phase;
	unsigned traits; /* they follow from rows, phase and the node's standing */
};

/* Both assert that the transition exists.  A new group is CREATING, with rows that are LOADED and empty. */
void replica_state_set_rows(const struct node *n, struct group *g, enum replica_rows rows);
void replica_state_set_phase(const struct node *n, struct group *g, enum replica_phase phase);
/* Derive the traits and px.role again, after the group's configuration or the node's standing has changed. */
void replica_state_refresh(const struct node *n, struct group *g);
void replica_state_check(const struct node *n, const struct group *g); /* asserts the invariants */

#endif
