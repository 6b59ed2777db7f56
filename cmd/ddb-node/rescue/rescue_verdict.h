/* rescue_verdict: the decisions of a rescue, from plain facts.  Source: cmd/ddb-node/rescue/DESIGN. */
#ifndef NODE_RESCUE_RESCUE_VERDICT_H
#define NODE_RESCUE_RESCUE_VERDICT_H

#include "base/bytes.h"

#define RESCUE_VERDICT_RECENT_US 10000000u /* how far one group of a survivor is taken to lag behind another, at most */

struct rescue_verdict_tx {
	bool committed;
	bool open;         /* some item is locked still */
	uint64_t commit;   /* its commit timestamp; 0: unknown */
	uint64_t prepared; /* the timestamp of the latest entry that has locked an item */
};

enum rescue_verdict {
	RESCUE_VERDICT_PAST, /* it was finished, and nothing is to be reported */
	RESCUE_VERDICT_WHOLE,
	RESCUE_VERDICT_TORN,
	RESCUE_VERDICT_UNPROVEN,
	RESCUE_VERDICT_CANCELLED,
};

/* May a group that shows no lock of t, and whose last entry is of time_us, have had one later? */
bool rescue_verdict_may_lack(const struct rescue_verdict_tx *t, uint64_t time_us);
/*
 *   may_lack       some range is lost, or rescue_verdict_may_lack holds for some group
 *   logs_begin_us  the logs of all tables have every entry from this time on
 *   newest_us      the time of the survivor's newest entry
 */
enum rescue_verdict rescue_verdict_judge(const struct rescue_verdict_tx *t, bool may_lack, uint64_t logs_begin_us,
                                         uint64_t newest_us);

enum rescue_verdict_fit { RESCUE_VERDICT_ADJACENT, RESCUE_VERDICT_GAP, RESCUE_VERDICT_OVERLAP };

/* How a partition that begins at low follows one that ends at *end (empty: it has no end).  NULL: it is the first. */
enum rescue_verdict_fit rescue_verdict_fit(const struct bytes *end, struct bytes low);

#endif
