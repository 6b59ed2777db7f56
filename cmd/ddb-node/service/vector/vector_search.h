/*
 * vector_search: serves the message `search`, in slices.  It sees chosen entries only (DESIGN, D5).
 * Source: cmd/ddb-node/service/vector/DESIGN, Vector search.
 */
#ifndef NODE_SERVICE_VECTOR_VECTOR_SEARCH_H
#define NODE_SERVICE_VECTOR_VECTOR_SEARCH_H

#include "base/bytes.h"
#include "data/fair_queue.h"

#define VECTOR_SEARCH_TOP_K_MAX 100u
#define VECTOR_SEARCH_RUNNING_MAX 256u                    /* on a node */
#define VECTOR_SEARCH_ANSWER_BYTES_MAX ((size_t)16 << 20) /* of the items in one answer, */
#define VECTOR_SEARCH_HELD_BYTES_MAX ((size_t)64 << 20)   /* and in all unfinished ones */
#define VECTOR_SEARCH_PAUSE_US 300000u /* then a search answers with what it has, long before the router gives up */

struct node;
TAILQ_HEAD(search_list, search);

struct vector_searches {            /* those in progress on a node */
	struct fair_queue queue;    /* by table */
	struct search_list waiting; /* for the disk, the oldest wait first */
	size_t nwaiting;
	size_t held_bytes;
};

void vector_search_init(struct vector_searches *all);
void vector_search_fini(struct vector_searches *all); /* answers none */

void vector_search_begin(struct node *n, uint64_t conn, uint64_t rid, struct bytes body); /* MSG_search */
/* Run slices until they have taken `us`, or no search is left.  A node that is about to end refuses all of them. */
void vector_search_run(struct node *n, uint64_t us);
/* Refuse the searches that have waited too long for the disk; all that wait, if the node is about to end. */
void vector_search_tick(struct node *n);

#endif
