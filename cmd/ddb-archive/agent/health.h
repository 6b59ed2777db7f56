/*
 * health: does the archive work?  The agent finds that out, and tells autoadmin (trouble.h).
 * The agent and all its jobs write each failure of the repository into a pipe, which works on a full disk, too.  After
 * a failure, or if a directory is not writable or full, the agent has `ddb-archive probe --for-agent` write an object,
 * again and again until that works.  So an archive that works gets no additional requests.
 * If the probe works at once, the failure concerns only some objects.  It then counts until none has come for
 * HEALTH_QUIET_MS.  An archive that has vanished is a trouble for as long as its notice is there (mark.h).
 */
#ifndef ARCHIVE_AGENT_HEALTH_H
#define ARCHIVE_AGENT_HEALTH_H

#include <uv.h>

#include "format/archive.h"
#include "net/net.h"
#include "run/job.h"

#define HEALTH_QUIET_MS 25000 /* more than two rounds of push --follow */

/* In the agent, before it starts a job.  NULL after saying why. */
struct health *health_open(uv_loop_t *loop, const struct archive *a, struct jobs *jobs, struct net_peer *autoadmin);
void health_close(struct health *h); /* closes its handle.  NULL is harmless, as for: */
void health_free(struct health *h);  /* after net_free, and after the loop has run */

#endif
