/*
 * sources: the other nodes that may have data of a group.  Snapshots, repairs and copies of the change log ask them.
 * Source: cmd/ddb-node/replica/repair/DESIGN, Sources.
 *
 * Each node is listed once, in the order of enum source_kind.  The list changes with the configuration and with what
 * autoadmin says, so a caller that goes through it over several turns may skip a node or meet one twice.  A caller
 * that concludes something from having asked them all must therefore begin again when sources_changed says so.
 * Does not: know whether a node is up, or what it really has.
 */
#ifndef NODE_REPLICA_REPAIR_SOURCES_H
#define NODE_REPLICA_REPAIR_SOURCES_H

#include <stdint.h>

struct node;
struct group;

enum source_kind {
	SOURCE_MEMBER,     /* of the chosen configuration, or of a proposed one */
	SOURCE_NON_MEMBER, /* autoadmin says that it has a replica, as a former member does */
	SOURCE_GUESS,      /* not worth waiting for: a suspended copy, or for the catalogue any other node */
};

struct source {
	uint32_t replica; /* 0: the group has no source */
	enum source_kind kind;
	uint8_t role; /* of a member; the others count as PX_STORAGE */
};

uint32_t sources_count(const struct node *n, const struct group *g);
/* The list wraps around, so sources_count consecutive values of any counter name each source once. */
struct source sources_at(const struct node *n, const struct group *g, uint32_t counter);
/* Is the list different from the one that *seen describes?  Updates *seen, which starts as 0. */
bool sources_changed(const struct node *n, const struct group *g, uint64_t *seen);
/* Could there be a former member that autoadmin has not named yet?  Then nothing may be declared lost. */
bool sources_may_grow(const struct node *n, struct group *g);
/* Has autoadmin named this node itself as a non-member?  A former member may never learn that from a leader. */
bool sources_is_non_member(const struct node *n, const struct group *g);
/* Does the version of the replica know this message? */
bool sources_understands(const struct node *n, uint32_t replica, unsigned type);

#endif
