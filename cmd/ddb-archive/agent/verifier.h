/*
 * verifier: starts the periodic check of the archive, and reports gaps and what any check has found
 * (verify/alarms.h).  The check is a job.  A thread of the pool reads the rows, because the repository may hang.
 */
#ifndef ARCHIVE_AGENT_VERIFIER_H
#define ARCHIVE_AGENT_VERIFIER_H

#include "agent/pool.h"
#include "net/net.h"
#include "run/job.h"
#include "settings/settings_state.h"

struct verifier_options {
	struct archive *a;
	struct jobs *jobs;
	struct pool *pool;
	struct net_peer *autoadmin;
	const struct settings_state *settings;
};

struct verifier *verifier_new(const struct verifier_options *o);
void verifier_free(struct verifier *v); /* after net_free, and once the pool is idle; NULL is fine */
void verifier_tick(struct verifier *v); /* call this every TROUBLE_TELL_MS */
/* There is a sign of damage.  Check at once, and then at growing intervals, because more may follow. */
void verifier_hurry(struct verifier *v);
void verifier_note_deletion(struct verifier *v); /* of a backup, which may end a report */
void verifier_print_metrics(const struct verifier *v, struct buf *out);

#endif
