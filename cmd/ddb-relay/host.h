/*
 * host: runs the core (core/relay.h) in a daemon.  It supplies the env, listens at CLUSTER_RELAY, and admits only calls
 * of peers whose link is not cut.
 */
#ifndef RELAY_HOST_H
#define RELAY_HOST_H

#include "daemon/daemon.h"
#include "core/relay.h"

struct host;

/* The host sets the region and the holder of its copy of o.  NULL after logging why. */
struct host *host_open(struct daemon *d, const struct relay_options *o, bool reports_usage);
void host_drain(void *host);     /* for daemon_run; it leads to daemon_end */
void host_close(struct host *h); /* before daemon_close */
void host_free(struct host *h);  /* after daemon_close, in which the last requests end */

#endif
