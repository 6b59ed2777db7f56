/* tool: what the sub-commands pull and push share: the cluster, the signals that stop them, and their exit codes. */
#ifndef RELAY_TOOL_H
#define RELAY_TOOL_H

#include "base/signals.h"
#include "home/home_region.h"
#include "calls/rpc_relay.h"

#define TOOL_PATIENCE_MS 30000

#define TOOL_OPTS(t)                                                                                            \
	HOME_OPTS((t).where), OPT_MS(0, "timeout", "TIME",                                                      \
	                             "fail if a region or an item is unavailable for this long (default: 30s)", \
	                             &(t).patience_ms, 1, UINT64_MAX / 4)

struct tool {
	struct home_opts where; /* the caller sets these two */
	uint64_t patience_ms;
	char *home;
	struct cluster cluster;
	struct rpc *link;
	struct signals stop;
};

/* 0, or an exit code after saying why.  tool_close is to be called in either case. */
int tool_open(struct tool *t);
void tool_close(struct tool *t);

/* Describes a table in a region; NULL is this one.  Returns as tool_code.  The caller calls rpc_relay_fini. */
int tool_replica(struct tool *t, const char *region, const char *table, struct rpc_relay *out);
/* The exit code for the result of a request to r.  Logs why it has failed. */
int tool_code(struct tool *t, const struct rpc_relay *r, enum result result);

#endif
