/*
 * membership: this region's own part as a member of a global table.  It makes a new replica ACTIVE, tells the groups
 * the horizon, and ends a replica that is leaving.  Source: cmd/ddb-relay/DESIGN, Tombstones, Members and Leaving.
 */
#ifndef RELAY_CORE_MEMBERSHIP_H
#define RELAY_CORE_MEMBERSHIP_H

#include "core/final_backup.h"
#include "data/global.h"
#include "links/round.h"

struct replication;

struct membership {
	struct replication *replication;
	enum global_state state; /* of this region; the fields below begin anew when it changes */
	uint64_t since;
	unsigned rounds; /* begun in this state */
	struct round round;
	uint64_t round_at;                /* of the next one for the horizon */
	uint64_t horizon;                 /* for the groups */
	uint64_t candidate, confirmed_by; /* the next one, which holds when all watermarks are beyond the second time */
	bool backs_up;                    /* autoadmin has rejected RETIRE, so the relay has the final backup made */
	struct final_backup backup;
	struct ask ask;
	struct retry retry;
};

void membership_init(struct membership *m, struct replication *r); /* m must not move afterwards */
void membership_fini(struct membership *m);

bool membership_may_fill(const struct membership *m);
void membership_step(struct membership *m);
const char *membership_trouble(const struct membership *m); /* as retry_trouble */

#endif
