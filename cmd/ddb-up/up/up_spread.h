/*
 * up_spread: decides which router gets a connection, and which must give some up.
 * Does not: do I/O.
 */
#ifndef UP_UP_UP_SPREAD_H
#define UP_UP_UP_SPREAD_H

#include <stddef.h>
#include <stdint.h>

/* The best state comes first. */
enum up_spread_state {
	UP_SPREAD_SERVES,
	UP_SPREAD_HANGS,  /* it only delays requests, and may just lack CPU */
	UP_SPREAD_STUCK,  /* its start does not end.  It serves what it can, and tells the other clients why not */
	UP_SPREAD_STARTS, /* it would reject requests that it can serve in a moment, so connections wait for it */
	UP_SPREAD_AWAY,
};

struct up_spread_router {
	enum up_spread_state state;
	uint32_t connections;
};

/*
 * Of the routers in the best state, the one with the fewest connections; n if all are starting or away.  Among equals
 * the first from `from` on, so that short connections, too, go to each in turn.
 */
size_t up_spread_choose(const struct up_spread_router *v, size_t n, size_t from);
/* How many connections router i should give up.  Small differences stay, because clients come and go. */
uint32_t up_spread_excess(const struct up_spread_router *v, size_t n, size_t i);

#endif
