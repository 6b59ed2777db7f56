/*
 * ask: the asker's end of a region_request.  The asker embeds it, and may cancel it at any time.  The carrier, which is
 * local.h or peers.h, holds a pointer to it; cancelling clears that pointer, so neither has to outlive the other.
 */
#ifndef RELAY_CALLS_ASK_H
#define RELAY_CALLS_ASK_H

#include "proto/msg.h"
#include "proto/result.h"

struct ask {
	void (*done)(void *arg, const struct msg_global_told *m); /* never called from inside the carrier's _ask */
	void *arg;
	struct ask **holder; /* NULL: no request is open */
};

static inline bool ask_is_open(const struct ask *a)
{
	return a->holder != NULL;
}

static inline void ask_cancel(struct ask *a)
{
	if (a->holder != NULL)
		*a->holder = NULL;
	a->holder = NULL;
}

/* --- for carriers */

static inline void ask_hold(struct ask **holder, struct ask *a)
{
	ask_cancel(a);
	a->holder = holder;
	*holder = a;
}

static inline void ask_end(struct ask **holder, const struct msg_global_told *m)
{
	struct ask *a = *holder;

	if (a == NULL)
		return;
	ask_cancel(a);
	a->done(a->arg, m);
}

#endif
