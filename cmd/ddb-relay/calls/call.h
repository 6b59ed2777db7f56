/* call: the requests that the host has sent for the core, until they end. */
#ifndef RELAY_CALLS_CALL_H
#define RELAY_CALLS_CALL_H

#include "calls/env.h"
#include "proto/admin.h"

struct call_end {
	unsigned type; /* of the answer; 0: none came */
	struct bytes body;
	enum result result; /* if none came: as relay_failed was told */
	struct bytes why;
};

struct call_table {
	struct env env;
	uint64_t now; /* of the current event */
	struct call *open;
	uint64_t last_id;
};

/* done is called exactly once, and not from inside this function.  c->id is ignored. */
void call_start(struct call_table *t, const struct env_call *c, void (*done)(void *arg, const struct call_end *e),
                void *arg);
void call_end(struct call_table *t, uint64_t id, const struct call_end *e); /* an unknown id is ignored */
void call_end_all(struct call_table *t);                                    /* as if no answer had come */

/* Ask the active autoadmin, or ddb-archive. */
void call_admin(struct call_table *t, enum env_target target, struct admin_request request,
                void (*done)(void *arg, const struct call_end *e), void *arg);
/* autoadmin's answer.  If none came, or that of a standby, the result is UNAVAILABLE, with a text. */
struct msg_admin_done call_admin_answer(const struct call_end *e);

#endif
