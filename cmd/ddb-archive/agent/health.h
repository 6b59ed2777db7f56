/*
 * health: the agent's check of the repository.  It reports trouble to autoadmin (trouble.h).
 * The agent and its jobs report each failure of the repository through health_pipe.h.  After a failure, or if a
 * directory is full or not writable, the agent runs `ddb-archive probe --for-agent` repeatedly until that can write an
 * object.  So a healthy archive gets no probes.  If the first probe succeeds, the failure affects only some
 * objects.  It then counts as trouble until there has been no failure for HEALTH_QUIET_MS.
 * An archive that has vanished counts as trouble for as long as its notice exists (folder/last_commit.h).
 * So does a push --follow that makes no progress.
 * It also drives the verifier, and passes on the signs of damage.
 * A directory may hang, so a thread of the pool looks at it.
 * A repository outside the home also has the job of timeline/keepalive.h.
 */
#ifndef ARCHIVE_AGENT_HEALTH_H
#define ARCHIVE_AGENT_HEALTH_H

#include <uv.h>

#include "agent/pool.h"
#include "agent/verifier.h"
#include "net/net.h"
#include "run/job.h"

#define HEALTH_QUIET_MS 25000 /* more than two rounds of push --follow */

/* Call this before the agent starts any job.  Returns NULL after logging why. */
struct health *health_open(uv_loop_t *loop, struct archive *a, struct jobs *jobs, struct pool *pool,
                           struct net_peer *autoadmin, struct verifier *verifier);
void health_set_following(struct health *h, bool follows); /* whether push --follow is to run */
void health_stop(struct health *h);                        /* it submits no more tasks */
void health_close(struct health *h);                       /* closes the timer; NULL is fine here and below */
void health_free(struct health *h);                        /* after net_free, and after the loop has run */
void health_print_metrics(struct health *h, struct buf *out, struct process_state *state);

#endif
