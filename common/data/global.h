/*
 * global: the members of a global table: the regions that have a replica of it, or had one.
 * Source: cmd/ddb-relay/DESIGN, Members.
 *
 * They are the attribute Global of the table's definition (table.h), which only autoadmin changes.  It is a map:
 *   Id       N: identifies the global table in all its regions; not 0
 *   Region   S: the region of this definition
 *   Last     BOOL, optional: all members are being deleted, and this region keeps its replica as the last copy
 *   Resync   N, optional: the number of the latest resync (cmd/ddb-relay/DESIGN, A region that was put back)
 *   Members  M: for each region, this one included, a map:
 *            Joined  N: when the replica was added, in microseconds since 1970; higher each time that the region joins
 *            State   S: CREATING, ACTIVE, DETACHING, DELETING or GONE
 *            Dropped BOOL, optional, with DELETING: the state is DROPPED
 *            PutBack N, optional: the latest resync that began because this member was put back from a copy
 *            Synced  N, optional: the latest resync that this member has finished
 * Earlier versions skip what is optional.  Of two numbers of resyncs the higher one wins.
 * Regions exchange their definitions.  Of two entries for a region, the one with the higher Joined wins, and then the
 * one with the later state.  So all regions come to the same members, in whatever order they hear of changes.
 * The attribute stays when the table has become plain, so that a region which was away learns that it is GONE.
 *
 * IndexVersion rises whenever global_digest changes.  Nodes compare it, so no relay acts on outdated members.
 * It also rises when global_is_closed changes.
 */
#ifndef COMMON_DATA_GLOBAL_H
#define COMMON_DATA_GLOBAL_H

#include "item/item.h"
#include "item/item_build.h"

#define GLOBAL_MEMBERS_MAX 32 /* those that are GONE count */
#define GLOBAL_REGION_MAX 64  /* bytes of a region's name */

enum global_state {
	GLOBAL_CREATING, /* it is being filled, and clients cannot use it */
	GLOBAL_ACTIVE,
	GLOBAL_DETACHING, /* it becomes a plain table when the others have its writes, and it has theirs */
	GLOBAL_DELETING,  /* it is deleted when the others have its writes; clients cannot use it */
	GLOBAL_DROPPED,   /* the same by a DeleteTable in its own region, so it goes even if it is the last copy */
	GLOBAL_GONE,
};

struct global_member {
	struct bytes region; /* borrowed */
	uint64_t joined;
	enum global_state state;
	uint64_t put_back, synced;
};

/* Identifies the last record of a change log at or before some position.  Zeroed: none is known. */
struct global_witness {
	uint64_t time, hash;
};

struct global { /* zeroed: the table has never been global */
	uint64_t id;
	struct bytes region; /* borrowed */
	size_t n;
	struct global_member member[GLOBAL_MEMBERS_MAX]; /* ascending by region */
	bool last;
	uint64_t resync;
};

/* The views of *out point into definition.  False: Global is malformed, and *out is zeroed. */
bool global_init(struct global *out, struct bytes definition);
void global_put(struct item_build *b, const struct global *g); /* add the attribute to an open item */

const struct global_member *global_member(const struct global *g, struct bytes region); /* NULL: not listed */
const struct global_member *global_self(const struct global *g);                        /* NULL: g is zeroed */
/* Is m a member of another region that is not GONE? */
bool global_is_peer(const struct global *g, const struct global_member *m);
bool global_is(const struct global *g);     /* this region and another one are not GONE; otherwise the table is plain */
bool global_serves(const struct global *g); /* may clients use the items?  True for a plain table */
bool global_is_closed(const struct global *g); /* this region is DELETING or DROPPED, so its groups refuse writes */
bool global_stays(const struct global *g);     /* this region has a whole replica, and means to keep its items */
/* Equal if two regions agree on who has joined when, and on who is GONE. */
uint64_t global_digest(const struct global *g);

/* The first member that has yet to finish a resync, and the first such that was put back.  NULL: there is none. */
const struct global_member *global_unsynced(const struct global *g);
const struct global_member *global_put_back(const struct global *g);
bool global_is_put_back(const struct global_member *m);

/* Enter m, unless g has a higher entry for its region.  g borrows m->region.  False: g has no room. */
bool global_enter(struct global *g, const struct global_member *m);

uint32_t global_region_id(struct bytes region); /* for versions; never 0.  Peers must differ in it */
const char *global_state_name(enum global_state state);

#endif
