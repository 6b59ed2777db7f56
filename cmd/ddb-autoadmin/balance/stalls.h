/*
 * stalls: notices when a copy or a repair has not advanced for a minute, and says what it is waiting for.  It also
 * notices when work on a table, such as a backfill, is waiting for lost rows or for missing replicas.
 * Source: cmd/ddb-autoadmin/balance/DESIGN, Progress.
 */
#ifndef AUTOADMIN_STALLS_H
#define AUTOADMIN_STALLS_H

#include "balance/completeness.h"

#define STALLS_MS 60000

struct stalls { /* of one pass over all groups; zeroed, there are none */
	size_t partitions;
	struct buf first; /* describes that of the first partition; the caller frees it */
	struct buf work;  /* the same for the first work on a table that cannot advance */
};

/* Call this for every group, about once per second. */
void stalls_watch(struct autoadmin *a, const struct group_view *g, const struct completeness *c, struct stalls *out);
void stalls_watch_unreported(struct autoadmin *a, struct stalls *out); /* all groups of which no replica is reported */

/*
 * If it is known without waiting that the group's least complete replica cannot advance, append what it waits for, as
 * in "free disk space on node c", and return true.
 */
bool stalls_put_obstacle(const struct autoadmin *a, const struct group_view *g, const struct completeness *c,
                         struct buf *out);

#endif
