/*
 * heat: each replica's share of its node's pressure, and where a split would halve it.
 * Source: cmd/ddb-node/service/DESIGN, Pressure and heat.
 *
 * Whoever handles a request or a message for a replica calls heat_claim, and heat_touch for its keys.  The dispatcher
 * then calls heat_charge.  That reads the host's stopwatch once: the work began with the event (turn_now), or at the
 * previous reading if that is later.
 * Only warm replicas, those with recent work, have any state here.
 */
#ifndef NODE_SERVICE_HEAT_H
#define NODE_SERVICE_HEAT_H

#include <sys/queue.h>

#include "base/bytes.h"
#include "service/pressure.h"

enum heat_part { HEAT_LEADING, HEAT_FOLLOWING, HEAT_READING, HEAT_PARTS }; /* messages.def, group_heat */

struct node;
struct group;
struct heat; /* of a warm replica */

LIST_HEAD(heat_list, heat);

struct heat_stopwatch {
	uint64_t (*now)(void *ctx); /* the monotonic time, as in the calls of node.h; NULL: all work takes no time */
	void *ctx;
};

struct heat_meter { /* of a node; zeroed: nothing is measured yet */
	struct heat_stopwatch stopwatch;
	uint64_t read_at; /* its last reading */
	struct pressure pressure;
	struct heat_list warm;
	uint64_t prng;
	struct {
		struct heat *heat; /* NULL: the work under way is no replica's */
		enum heat_part part;
		uint32_t keys;  /* how many it has touched, if the replica samples them */
		struct buf key; /* one of these, at random */
	} claim;
};

void heat_init(struct heat_meter *m);
void heat_fini(struct heat_meter *m); /* after heat_forget for all groups */
void heat_set_stopwatch(struct node *n, struct heat_stopwatch stopwatch);

void heat_claim(struct node *n, struct group *g, enum heat_part part); /* the work under way is for g */
void heat_touch(struct node *n, struct bytes key);                     /* it reads or writes this key */
bool heat_is_claimed(const struct node *n);
/* The work has ended: charge it to the replica that has claimed it, if any.  Returns how many microseconds it took. */
uint64_t heat_charge(struct node *n);

void heat_update(struct node *n, const struct pressure_totals *t); /* node_measure */
/* child has taken half of parent's keys.  NULL: this node has no replica of the child. */
void heat_split(struct node *n, struct group *parent, struct group *child);
void heat_forget(struct node *n, struct group *g); /* g is about to be freed */

const struct pressure *heat_pressure(const struct node *n);
void heat_tell(struct node *n, uint64_t conn, uint64_t rid); /* MSG_pressure_ask */

#endif
