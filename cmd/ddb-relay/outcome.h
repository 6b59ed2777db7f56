/* outcome: how a call of the core (calls/env.h) has ended, on its way from conns or remote to the host. */
#ifndef RELAY_OUTCOME_H
#define RELAY_OUTCOME_H

#include "base/bytes.h"
#include "proto/result.h"

struct outcome {
	uint64_t id;
	enum result result;     /* OK: an answer has come */
	unsigned type;          /* of the answer */
	struct bytes body;      /* the answer, or a message that says why there is none.  Borrowed */
	uint64_t not_before_ms; /* the core must not learn of it earlier */
};

struct outcome_sink { /* take may be called from inside the function that begins the call */
	void (*take)(void *arg, const struct outcome *o);
	void *arg;
};

#endif
