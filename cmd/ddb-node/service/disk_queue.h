/*
 * disk_queue: holds the requests whose reads have missed, and gives them back to the scheduler when the disk has
 * answered.  Messages of other nodes that read rows count as requests here; they are dropped instead of refused.
 * Source: cmd/ddb-node/service/DESIGN, Reads that miss.
 *
 * A request fetches only if it has a place, because what it has fetched stays in memory until it is served.  The others
 * line up for the places of their table.  Each limit leaves a table DISK_QUEUE_OWN, whatever other tables have.
 * Does not: serve a request.
 */
#ifndef NODE_SERVICE_DISK_QUEUE_H
#define NODE_SERVICE_DISK_QUEUE_H

#include "replica/replica.h"
#include "service/scheduler.h"

#define DISK_QUEUE_OWN 8u
#define DISK_QUEUE_TABLE_PLACES 128u
#define DISK_QUEUE_PLACES 512u
/* Of the requests with and without a place, and of their bodies.  More are refused with OVERLOADED. */
#define DISK_QUEUE_TABLE_REQUESTS_MAX 8192u
#define DISK_QUEUE_TABLE_BYTES_MAX ((size_t)32 << 20)
#define DISK_QUEUE_REQUESTS_MAX 32768u
#define DISK_QUEUE_BYTES_MAX ((size_t)96 << 20)
/* A request that is not tried for so long is refused with NOT_READY, so that its router may ask another replica. */
#define DISK_QUEUE_WAIT_US_MAX 2000000u

struct disk_table;
TAILQ_HEAD(disk_requests, disk_request);

struct disk_request {
	struct scheduler_request request; /* its `waited` points here */
	struct attempt attempt;
	struct disk_table *table;
	uint64_t since;              /* its last attempt */
	unsigned places;             /* that it has: none, or one for each item that it writes */
	bool scheduled;              /* the scheduler has it */
	struct bytes txid;           /* of a prepare; else empty */
	struct disk_requests behind; /* the finishes of that transaction */
	struct disk_requests *line;  /* its table's, or the `behind` of its prepare; NULL: it is in none */
	TAILQ_ENTRY(disk_request) in_all, in_line, in_prepares;
	uint8_t body[];
};

struct disk_queue {
	struct disk_requests all; /* by `since` */
	struct disk_table *tables;
	size_t n, bytes, places;
};

void disk_queue_init(struct disk_queue *q);
void disk_queue_fini(struct disk_queue *q); /* answers none */

/* The attempt a of r has missed.  Takes over its wait, and copies r unless that has waited before.  It may refuse r. */
void disk_queue_add(struct node *n, const struct scheduler_request *r, struct attempt *a);
/* Is r the finish of a transaction whose prepare waits here?  Then r waits behind that, or is refused. */
bool disk_queue_holds_back(struct node *n, const struct scheduler_request *r);
void disk_queue_remove(struct node *n, struct disk_request *w); /* it was served; frees it */
/* Refuse the requests that have waited too long; all, if the node is about to end.  The scheduler keeps what it has. */
void disk_queue_expire(struct node *n);

#endif
