/*
 * fair_queue: a queue in which flows take turns by the time that their items cost.
 * Source: deficit round robin (Shreedhar and Varghese, SIGCOMM 1995), with the list of new flows of RFC 8290.
 *
 * The items of a flow keep their order.  Flows that always have items get equal time.  A flow that has asked for less
 * than its share goes first.  The cost of an item is known only afterwards, so a flow may go into debt, and then sits
 * out some rounds.  All debts are forgotten when the queue has run empty.
 * Does not: own the items, limit their number, read a clock.  The caller also limits the number of different keys.
 */
#ifndef COMMON_BASE_FAIR_QUEUE_H
#define COMMON_BASE_FAIR_QUEUE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#define FAIR_QUEUE_QUANTUM_US 50       /* what a flow gets in each round */
#define FAIR_QUEUE_COST_US_MAX 100000u /* beyond this the process has stood still, which is no flow's fault */
#define FAIR_QUEUE_CONTENDED_US 1000000u

struct fair_item { /* the first member of what is queued */
	STAILQ_ENTRY(fair_item) next;
};

struct fair_flow;
STAILQ_HEAD(fair_flows, fair_flow);

struct fair_queue {
	size_t n; /* items */
	struct fair_flow *by_key;
	struct fair_flows new_flows, old_flows; /* each flow is in one of them */
	struct fair_flow *popped;               /* the flow of the last item taken; may be NULL */
	bool contended;                         /* set by fair_queue_note */
	uint64_t last_key, contended_until_us;
};

void fair_queue_init(struct fair_queue *q);
void fair_queue_fini(struct fair_queue *q); /* q must be empty */
void fair_queue_push(struct fair_queue *q, uint64_t key, struct fair_item *item);
struct fair_item *fair_queue_pop(struct fair_queue *q);         /* NULL: q is empty */
void fair_queue_charge(struct fair_queue *q, uint64_t cost_us); /* for the item that was taken last */
/*
 * An item has arrived, whether it is queued or not; its key is not 0.  q is contended if items of several flows have
 * arrived within FAIR_QUEUE_CONTENDED_US.  Only then does it help anybody to serve in small portions.
 */
void fair_queue_note(struct fair_queue *q, uint64_t key, uint64_t now_us);

#endif
