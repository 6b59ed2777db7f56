/*
 * space: a replica whose disk has no room pauses, and its group goes on without it.
 * Source: cmd/ddb-node/replica/space/DESIGN.  Does not: look at the disk (disk/room.h), free the space of rows.
 */
#ifndef NODE_REPLICA_SPACE_SPACE_H
#define NODE_REPLICA_SPACE_SPACE_H

#include "paxos/px.h"
#include "proto/msg.h"
#include "replica/space/discard.h"
#include "replica/space/misfit.h"

struct node;
struct group;
struct inbound;

struct space_node {
	uint64_t spare_bytes;      /* space_set_spare */
	unsigned disk_nodes;       /* space_set_disk_nodes */
	bool only_store, only_wal; /* space_set_only_full */
	uint64_t exhausted_since;  /* 0: the disk is not exhausted */
	uint64_t peer_full_until;  /* from then on no peer that is up is full or paused */
	uint64_t retrying;         /* the last group that has begun a snapshot after a misfit */
};

struct space_group {
	struct misfit misfit;
	uint64_t declined_at, declined_chosen; /* when we first declined entries while the leader had chosen so far */
	uint64_t paused_since, ask_at;
	struct discard_round round;
	uint64_t repaired; /* the slot at which a repair last ended; only a later checkpoint surely has its rows */
};

/* --- the node */

/* The bytes that the store may write before the disk is exhausted.  Until the first call there is no limit. */
void space_set_spare(struct node *n, uint64_t bytes);
void space_set_disk_nodes(struct node *n, unsigned nodes); /* so many count on those bytes */
/* Only the store or only the log is full, so it is of no use to shrink the other. */
void space_set_only_full(struct node *n, bool store, bool wal);
uint64_t space_unapplied_bytes(const struct node *n); /* what accepted entries will add to the store; an estimate */
bool space_log_is_exhausted_for(const struct node *n, unsigned leases);
void space_tick(struct node *n);
void space_report(const struct node *n, struct msg_process_state *out); /* what waits for space, and what holds it */

/* --- a leader */

void space_note_full_peer(struct node *n); /* a peer has said that it is full, or paused */
enum msg_room space_of_group(const struct node *n, const struct group *g); /* the writes for which a quorum has room */
bool space_is_exhausted(const struct node *n, const struct group *g, uint32_t replica); /* or that member is paused */
bool space_needs_other_leader(const struct node *n, const struct group *g);
/* A quorum has room, but a write could now overrun a disk: ours, or that of a member on which we depend. */
bool space_must_wait(const struct node *n, const struct group *g);
bool space_takes_rows(const struct node *n, const struct group *g); /* at least deletes, and without waiting */
bool space_withholds(const struct node *n, const struct group *g, const struct px_msg *m); /* m is not worth sending */

/* --- a follower */

bool space_is_paused(const struct node *n, const struct group *g);
/* False: ignore the message.  It may also remove the entries from an ACCEPT. */
bool space_admits(struct node *n, struct group *g, struct inbound *in);
bool space_may_fetch(struct node *n, struct group *g); /* may a snapshot begin? */
/* Counts a chunk of the snapshot under way.  False: it does not fit, so abort the snapshot. */
bool space_takes_chunk(struct node *n, struct group *g, const struct msg_snap_rows *m);
void space_on_told(struct node *n, struct group *g, const struct msg_log_told *m);

#endif
