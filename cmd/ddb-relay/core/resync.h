/*
 * resync: makes the replicas of a global table equal again when the change logs no longer can.
 *
 * Example: region A is put back from Monday's copy of its disks.  B has Tuesday's writes, also those that A made, and
 * no change log will bring them to A.  B's link from A notices the other history, and stops at this gap.  B's relay
 * reports the gap to autoadmin, which raises the table's Resync to 1 and sets A's PutBack to 1.  Now each region whose
 * Synced is below 1 goes through the stages below, A first, and then has its Synced set to 1.
 *
 * A link that finds the peer's change log trimmed also begins a resync, but without a PutBack.
 *
 * A horizon is a time up to which a group has the writes of all regions.  A fill scans a peer's replica (fill.h).  An
 * orphan is an old item that a peer lacks (orphans.h).
 * Source: cmd/ddb-relay/DESIGN, A region that was put back.
 */
#ifndef RELAY_CORE_RESYNC_H
#define RELAY_CORE_RESYNC_H

#include "links/cursors.h"
#include "links/round.h"

struct replication;

enum resync_stage {
	RESYNC_AWAIT_HORIZONS, /* until each link has heard its peer's horizon */
	RESYNC_ADVANCE,        /* our groups move their time beyond these, so that no peer ignores a later write */
	RESYNC_FETCH,          /* fills bring what we may lack; after a PutBack we also look for orphans */
};

struct resync {
	struct replication *replication;

	/* This region's part.  It begins anew when the table's definition changes one of these three. */
	uint64_t number, members_digest, put_back_sum;
	enum resync_stage stage;
	struct round advance;

	/* The one request to autoadmin. */
	struct ask ask;
	struct retry retry;
	enum cursors_gap reported_gap; /* CURSORS_NO_GAP: the request sets a Synced */
	uint32_t reported_peer;        /* the global_region_id of the link that has this gap */
};

void resync_init(struct resync *s, struct replication *r); /* s must not move afterwards */
void resync_fini(struct resync *s);

void resync_step(struct resync *s);
bool resync_is_due(const struct resync *s);         /* as far as this region or a peer knows, the regions may differ */
const char *resync_trouble(const struct resync *s); /* as retry_trouble */

#endif
