/*
 * discard: finds out whether the other members have all that a paused replica would discard.
 * Source: cmd/ddb-node/replica/space/DESIGN, Discarding outdated rows.  Does not: decide whether a discard pays.
 */
#ifndef NODE_REPLICA_SPACE_DISCARD_H
#define NODE_REPLICA_SPACE_DISCARD_H

#include "proto/msg.h"

struct node;
struct group;

struct discard_round {
	uint64_t id, chosen;  /* of the question; our highest chosen slot then */
	uint32_t covering;    /* by index: the members that have all of it */
	uint64_t config_slot; /* of their configuration, which may be newer than ours */
};

uint64_t discard_size(const struct group *g);                     /* of the replica's rows, roughly as in a snapshot */
struct msg_log_want discard_ask(struct node *n, struct group *g); /* begins a round, and returns its question */
void discard_answer(struct node *n, struct group *g, const struct msg_log_want *want, struct msg_log_told *out);
void discard_count(struct group *g, const struct msg_log_told *m);
bool discard_is_safe(struct node *n, const struct group *g);

#endif
