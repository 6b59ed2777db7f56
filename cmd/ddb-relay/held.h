/*
 * held: messages that wait for their time: those of links with a `delay`, and failures that the core must not get from
 * inside its own call.  Messages with the same time leave in the order of their arrival.
 * Does not: read a clock, do I/O.
 */
#ifndef RELAY_HELD_H
#define RELAY_HELD_H

#include <sys/queue.h>

#include "outcome.h"

#define HELD_BYTES_MAX ((size_t)32 << 20) /* beyond it, the first messages leave early */

struct held_message {
	TAILQ_ENTRY(held_message) link;
	uint64_t conn; /* 0: the outcome is for the core.  Otherwise it answers request `id` of this connection */
	struct outcome outcome; /* its body is part of this allocation */
};

struct held {
	TAILQ_HEAD(held_list, held_message) list; /* by time */
	size_t bytes;
};

void held_init(struct held *h);
void held_fini(struct held *h);
void held_put(struct held *h, uint64_t conn, const struct outcome *o); /* copies the body */
uint64_t held_due(const struct held *h);                               /* when a message leaves; UINT64_MAX: never */
struct held_message *held_take(struct held *h, uint64_t now_ms);       /* to be freed; NULL: none is due */

#endif
