/*
 * remote: the calls of the core to other regions, as signed HTTP requests (ddb-protocol(5)).
 * Every call may be repeated, so one that fails at a router of the peer is tried at the others.
 */
#ifndef RELAY_REMOTE_H
#define RELAY_REMOTE_H

#include <uv.h>

#include "calls/env.h"
#include "home/cluster.h"
#include "outcome.h"

struct remote;

/* home, region and file are not copied.  file: the cluster file as it is now. */
struct remote *remote_new(uv_loop_t *loop, const char *home, const char *region, const struct cluster *file,
                          struct outcome_sink sink);
void remote_free(struct remote *rem);   /* the calls in progress end inside it */
void remote_follow(struct remote *rem); /* the file has changed */
void remote_call(struct remote *rem, const struct env_call *call, uint64_t now_ms);
/* The line of the cluster file for a region whose name comes from a message; NULL: it is no peer. */
const struct cluster_peer *remote_line(const struct remote *rem, struct bytes region);

#endif
