/*
 * moves: the moves of replicas and leaderships that are wanted, and what the planner has to remember of each group.
 * All of this is only in memory.  The next autoadmin knows nothing of it, and decides anew.
 */
#ifndef AUTOADMIN_MOVES_H
#define AUTOADMIN_MOVES_H

#include "catalogue/split_rows.h"
#include "nodes/node.h"
#include "plan/planner.h"

/* A step of the planner or of a drain.  Nodes are named by their incarnations. */
struct move {
	enum planner_action action;
	enum planner_reason reason;
	uint32_t from, to;
	bool leads;              /* `to` leads afterwards */
	uint32_t relieved;       /* as in planner_step */
	uint32_t pressure, mean; /* of that node and of all, when the step was planned */
};

enum move_stage {
	MOVE_NONE,
	MOVE_WAITING,    /* for its turn */
	MOVE_REPLICA,    /* `to` is no member yet */
	MOVE_LEADERSHIP, /* it is one, and does not lead yet */
};

/* Only a group to which something has happened lately has one of these. */
struct moving {
	UT_hash_handle hh;
	uint64_t group;
	struct move move; /* the present one, or the last */
	enum move_stage stage;
	uint64_t begun_at;   /* when the replica began to move */
	uint64_t alive_at;   /* when the move was last seen to be possible, or ended */
	uint64_t seen_at;    /* when a pass last came by the group */
	uint32_t stalled_to; /* the target of the last move that was given up; 0: none */
	struct planner_partition_memory memory;
	uint32_t leader_heat, follower_heat; /* while the replica was moving */
	uint64_t split_at;                   /* when its split was planned or done; 0: never */
	bool split_planned;                  /* and not done; it may have been refused */
	bool split_for_heat;                 /* the planner has made that split */
	uint64_t parent;                     /* it is yet to be parted from the leader of this group; 0: no */
};

struct moves {
	struct moving *by_group; /* uthash */
	uint64_t inquired_at;    /* the end of the last round of inquiries (mover.c) */
};

struct moving *moves_of(const struct autoadmin *a, uint64_t group); /* NULL: there is none */
struct moving *moves_note(struct autoadmin *a, uint64_t group);     /* makes one if there is none */
struct moving *moves_want(struct autoadmin *a, uint64_t group, const struct move *move);
void moves_end(struct autoadmin *a, struct moving *m);
/* A split is done.  If it was for throughput, its child is to get another leader. */
void moves_note_split(struct autoadmin *a, const struct autoadmin_split *s);
void moves_cancel_waiting(struct autoadmin *a);
/*
 * Call this after a pass has come by all groups.  It ends the moves that have stalled and those of groups that are
 * gone, and forgets what is old.
 */
void moves_expire(struct autoadmin *a);
void moves_clear(struct autoadmin *a);

static inline bool moves_is_active(const struct moving *m)
{
	return m != NULL && m->stage != MOVE_NONE;
}

/* Is a replica moving, or waiting to? */
static inline bool moves_is_of_replica(const struct moving *m)
{
	return moves_is_active(m) && m->move.action == PLANNER_MOVE && m->stage != MOVE_LEADERSHIP;
}

/* For people: "node a has a pressure of 96 %, and the mean is 31 %". */
void moves_why(const struct autoadmin *a, const struct move *m, struct buf *out);
void moves_record_event(struct autoadmin *a, const struct autoadmin_table *t,
                        const struct moving *m); /* t NULL: the catalogue */

#endif
