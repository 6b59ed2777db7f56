/* members: how one region's list of members (data/global.h) changes.  Source: cmd/ddb-relay/DESIGN, Members. */
#ifndef AUTOADMIN_MEMBERS_H
#define AUTOADMIN_MEMBERS_H

#include "data/global.h"

bool members_is_name(struct bytes region);
/* A listed region with another name and the same global_region_id; NULL: there is none. */
const struct global_member *members_namesake(const struct global *g, struct bytes region);
bool members_are_valid(const struct global *g); /* names, region ids and times; for a peer's list */
bool members_eq(const struct global *a, const struct global *b);
const struct global_member *members_creating(const struct global *g); /* the first such; NULL: there is none */

/* Enter the region as CREATING, later than all others.  False: no member is GONE, so there is no room. */
bool members_add(struct global *g, struct bytes region, uint64_t wall_us);
void members_advance(struct global *g, struct bytes region, enum global_state state); /* a listed one; never back */
/* Begin a resync.  put_back: the listed member that is its cause; NULL: none is known. */
void members_resync(struct global *g, const struct global_member *put_back, uint64_t wall_us);
/*
 * Merge a peer's list with the same Id into g, which is global.  g borrows its names.  False: the peer is no member,
 * so nothing that it says counts.
 */
bool members_merge(struct global *g, const struct global *theirs);
/*
 * Has a merge replaced all peers by members that became ACTIVE without this region's knowledge?  Then `before` is from
 * a copy, and the table may have been plain since.  Writes of that time have no versions, so no resync can order them.
 */
bool members_are_replaced(const struct global *before, const struct global *after);
/* Does a peer know that our replica was filled, and we do not?  Then we are a copy.  False once that is recorded. */
bool members_forgot_fill(const struct global *g, const struct global *theirs);

#endif
