/* env: what the core of ddb-relay needs from its host: the program, or the simulator. */
#ifndef RELAY_CALLS_ENV_H
#define RELAY_CALLS_ENV_H

#include "data/table.h"
#include "proto/msg.h"
#include "proto/result.h"

enum env_target {
	ENV_AUTOADMIN, /* the active one: `admin`, answered by admin_done.  A standby's NOT_READY is passed on */
	ENV_MEMDS,     /* any: `lookup`, answered by `route` */
	ENV_NODE,      /* global_ask, answered by global_told */
	ENV_PEER,      /* a router of another region: region_call, answered by region_answer */
	ENV_ARCHIVE,   /* ddb-archive on this host: `admin`, answered by admin_done */
};

/* All views are valid only during env.call. */
struct env_call {
	uint64_t id;
	enum env_target target;
	struct bytes where;   /* NODE: its address in the catalogue.  PEER: the region */
	uint32_t incarnation; /* NODE */
	unsigned type;
	struct bytes body;
	uint64_t timeout_ms; /* PEER: without any progress, so that a slow link can carry a large answer */
};

struct env {
	void *ctx;
	/* Send a request.  Later the host calls relay_answered or relay_failed, exactly once. */
	void (*call)(void *ctx, const struct env_call *call);
	/* Answer a request of relay_request with a region_answer.  It may be called from inside relay_request. */
	void (*answer)(void *ctx, uint64_t conn, uint64_t rid, struct bytes body);
	/* Replicated writes have consumed capacity in this table.  The writes of a fill are not reported. */
	void (*consumed)(void *ctx, const struct table *t, const struct msg_global_written *m);
	bool (*is_peer)(void *ctx, struct bytes region); /* has the cluster file a line for it? */
	uint64_t (*wall_us)(void *ctx);
};

#endif
