/*
 * caps: throttles a partition at its cap, the capacity units per second that one partition may use.
 * Source: cmd/ddb-node/service/DESIGN, Partition caps.
 *
 * Each request of a client carries the cap (messages.def, write.cap), because only the router knows the table's
 * settings.  The cluster's own requests have none.  The leader keeps one token bucket for reads and one for writes,
 * each with a burst of 300 s.  A busy node allows a burst of only one second, so that its other partitions get their
 * share.
 * A partition's first leader starts with full token buckets.  A later leader does not know how much is left, and starts
 * with one second's worth; otherwise every failover would grant a burst.  In a split, parent and child each get half of
 * the tokens.  Followers see only eventually consistent reads, a third of them each, and allow a third of the cap.
 * Partitions of global indexes have the same cap for writes, which the table's groups enforce (index/index_stream.h).
 * The keys of requests are sampled (load.h), so that ddb-autoadmin can split hot partitions.
 */
#ifndef NODE_SERVICE_CAPS_H
#define NODE_SERVICE_CAPS_H

#include <sys/queue.h>

#include "base/bytes.h"
#include "data/index.h"
#include "data/token_bucket.h"
#include "service/load.h"

enum caps_kind { CAPS_READ = LOAD_READ, CAPS_WRITE = LOAD_WRITE };

struct node;
struct group;

LIST_HEAD(caps_list, caps);

struct caps {
	bool begun;
	uint64_t ballot, led_ms;       /* the leadership to which the token buckets belong, and when it began */
	struct token_bucket bucket[2]; /* by caps_kind; rate 0: not used yet */
	int64_t kept[2];               /* by caps_kind: tokens withheld while the node is busy */
	uint32_t named[2];             /* by caps_kind: the cap of the latest request; 0: none has had one */
	struct load *load;             /* owned; NULL: no recent requests */
	LIST_ENTRY(caps) loaded;       /* in service.loaded, if load is set */
	struct group *group;           /* if load is set */
};

void caps_fini(struct caps *c);
/* call after each change of g: resets the token buckets of a new leader */
void caps_lead(struct node *n, struct group *g);
/* Are tokens left?  If not, the caller refuses the request with RESULT_THROTTLED.  cap 0: the request has no cap. */
bool caps_allow(struct node *n, struct group *g, enum caps_kind kind, uint32_t cap);
/* Charge a request's cost, in halves of a capacity unit.  key: its item, or one end of its range. */
void caps_charge(struct node *n, struct group *g, enum caps_kind kind, uint32_t cap, uint64_t halves, struct bytes key);
/* How long it will take until there are tokens again; 0: there are. */
uint64_t caps_wait_ms(struct node *n, struct group *g, enum caps_kind kind, uint32_t cap);
/* What a write has cost in local indexes, which share the partition; list is of index_units. */
uint64_t caps_local_halves(const struct index_set *set, struct bytes list);
void caps_list_hot(struct node *n, uint64_t conn, uint64_t rid); /* MSG_hot_ask */

#endif
