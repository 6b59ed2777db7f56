/*
 * replicas: what the nodes have reported of their replicas.  Finding a report takes one hash lookup by group and a step
 * for each replica of that group, however many nodes and groups there are.
 */
#ifndef AUTOADMIN_REPLICAS_H
#define AUTOADMIN_REPLICAS_H

#include <sys/queue.h>

#include "data/key.h"
#include "nodes/node.h"
#include "nodes/partition.h"

/* As in msg_group_heat. */
struct replica_heat {
	uint64_t answer; /* the number of the node's report of its pressure that had this */
	uint32_t leading, following, reading;
	uint8_t advice, share;
	uint8_t key[KEY_HASH_N];
};

struct replica_non_members {
	uint32_t incarnation[MSG_NON_MEMBERS_MAX]; /* the unused ones at the end are 0 */
};

/* As in msg_log_need. */
struct replica_need {
	enum msg_keeps keeps; /* MSG_KEEPS_UNTOLD: nothing is decided yet */
	uint64_t joiner_from, archived;
	struct replica_non_members non_members;
};

struct replica_report {
	struct autoadmin_node *node;
	struct replica_report *next; /* of the same group, by another node */
	LIST_ENTRY(replica_report) of_node;
	uint64_t group, table, ballot, committed, applied, rows, bytes, config_slot;
	uint32_t leader;
	uint8_t leading; /* 1: elected; 2: it takes requests */
	uint8_t role;    /* PX_LOG: it votes, and has no rows */
	uint32_t nmembers;
	uint32_t member[PX_MEMBERS_MAX];
	uint8_t roles[PX_MEMBERS_MAX]; /* of the members: enum px_role */
	uint64_t indexes;              /* from a leader: the IndexVersion that the group maintains */
	struct bytes ttl;              /* owned: the name of the attribute */
	struct bytes filled;           /* owned: u32 each, the global indexes whose backfill from this group is done */
	struct bytes locals;           /* owned: list of local_size */
	uint64_t told_at;              /* when the answer to a command made this report; 0: a status did */
	uint64_t status;               /* the number of that status */
	uint64_t asked_at, epoch;      /* of the request for that status */
	struct replica_heat heat;      /* through replicas_heat */
	/* As in msg_group_state.  log_begins 0: the node does not report these. */
	uint8_t history, keeps;
	bool stream_lost, trimmed_early, expired_early, retains;
	uint8_t damage; /* enum msg_damage */
	uint8_t room;   /* enum msg_room */
	uint32_t source;
	uint64_t copied;
	uint64_t first_stream, log_begins, archived;
	struct replica_non_members non_members; /* as the node was told */
	struct replica_need need;               /* what the node is to be told */
};

struct replicas {
	struct group_reports *by_group; /* uthash */
};

/* All of these return NULL if there is none. */
const struct replica_report *replicas_of(const struct autoadmin *a, uint64_t group); /* the first; follow ->next */
const struct replica_report *replicas_on(const struct autoadmin_node *n, uint64_t group);
const struct replica_report *replicas_newest(const struct autoadmin *a, uint64_t group);   /* by configuration */
const struct replica_report *replicas_freshest(const struct autoadmin *a, uint64_t group); /* by applied entries */
struct autoadmin_node *replicas_leader(const struct autoadmin *a, uint64_t group);         /* among nodes that are up */
const struct replica_heat *replicas_heat(const struct replica_report *s); /* if it has any at present */

/*
 * A node can send or receive many small replicas at a time, but only two large ones, because each of these loads two
 * disks for long.  So a copy begins while the weights of those at its source, and at its target, are below the budget.
 */
#define REPLICAS_COPY_BUDGET 32
size_t replicas_copy_weight(const struct autoadmin *a, uint64_t group);

/* Has the replica rows that it can serve?  They may have holes, or be outdated.  s may be NULL. */
static inline bool replicas_has_rows(const struct replica_report *s)
{
	return s != NULL && s->applied > 0 && s->role != PX_LOG;
}

bool replicas_exist(const struct autoadmin *a, uint64_t group);
bool replicas_has_member(const struct replica_report *s, uint32_t incarnation); /* in the configuration of s */
uint32_t replicas_log_member(const struct replica_report *s); /* the index of a log replica; s->nmembers: none */

/* A status that was requested at n->poll.asked_at.  groups: list of group_state. */
void replicas_reported(struct autoadmin_node *n, struct bytes groups);
void replicas_reported_part(struct autoadmin_node *n, struct bytes groups); /* a page before its last one */
void replicas_heat_reported(struct autoadmin_node *n, struct bytes groups); /* list of group_heat */
void replicas_forget(struct autoadmin_node *n);                             /* all that n has reported */

void replicas_set_need(const struct replica_report *s, const struct replica_need *need);
void replicas_put_needs(const struct autoadmin_node *n, struct buf *list); /* those that n has to be told */

/* What the answer to a command implies.  It stands until a status arrives that was requested later. */
void replicas_told_ttl(struct autoadmin_node *n, uint64_t group, struct bytes ttl);
void replicas_told_indexes(struct autoadmin_node *n, uint64_t group, uint64_t version);
/* The group of p is new, so it has its first members.  leads: n leads it, and it takes requests. */
void replicas_told_new(struct autoadmin_node *n, uint64_t table, const struct autoadmin_partition *p, bool leads);
void replicas_told_dropped(struct autoadmin_node *n, uint64_t group);

#endif
