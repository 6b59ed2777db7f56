/*
 * caps: holds a partition to the capacity units a second that one partition may use.
 *
 * Clients' requests say how many these are (messages.def, write.cap), because the router knows tables and their
 * settings.  What the cluster does for itself has no cap.  The leader keeps a token bucket for reads and one for
 * writes.  So unused capacity of 300 s serves bursts.  On a busy node they wait: it has no time for more than the caps,
 * and its other partitions need theirs.
 * The first leader of a table's partition has all of that at once.  One that takes over does not know how much is left,
 * and begins with a second of the cap; otherwise a partition would get a burst by each change of its leader.
 * When a partition is split, both parts go on with half of what was left.
 * Partitions of global indexes have the same cap for writes, but others refuse them (index_stream.h).
 * Replicas that do not lead see only eventually consistent reads, a third of them each, and allow a third.
 * Where caps are used, it is noted for which keys (load.h), so that ddb-autoadmin can split hot partitions.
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
	uint64_t ballot, led_ms;       /* the leadership that the buckets are of, and when it began */
	struct token_bucket bucket[2]; /* by caps_kind; rate 0: not used yet */
	int64_t kept[2];               /* the same: so much of the level is not for a busy node */
	struct load *load;             /* owned; NULL: nothing was used of late */
	LIST_ENTRY(caps) loaded;       /* if it has one */
	struct group *group;           /* the same */
};

void caps_fini(struct caps *c);
void caps_lead(struct node *n, struct group *g); /* whenever g has changed: is this a new leader? */
/* Is anything left?  If not, the request is to be refused with RESULT_THROTTLED.  cap 0: it has no cap. */
bool caps_allow(struct node *n, struct group *g, enum caps_kind kind, uint32_t cap);
/* It has cost so much (capacity.h), for this key, or for a range that begins or ends there. */
void caps_charge(struct node *n, struct group *g, enum caps_kind kind, uint32_t cap, uint64_t halves, struct bytes key);
/* How long it will take until something is left; 0: there is. */
uint64_t caps_wait_ms(struct node *n, struct group *g, enum caps_kind kind, uint32_t cap);
/* What a write has cost in local indexes, which share the partition; list is of index_units. */
uint64_t caps_local_halves(const struct index_set *set, struct bytes list);
void caps_list_hot(struct node *n, uint64_t conn, uint64_t rid); /* MSG_hot_ask */

#endif
