/*
 * probe: sends one request of a kind, and checks its answer.
 * Writers put ever larger numbers under a few keys, and written.h says which of them a read may show.
 * Six threads, one for each kind, share a struct probe.  Each region has its own, with items of its own.
 * Does not: decide when to send, count results.
 */
#ifndef CANARY_PROBE_H
#define CANARY_PROBE_H

#include <pthread.h>
#include <stdint.h>

#include "client/client.h"
#include "tally.h"
#include "written.h"

#define PROBE_KEYS 64 /* so that every partition of the table has some */

struct probe {
	const char *table;
	char zone[AVAILABILITY_NAME_BYTES]; /* begins the ids of the items: ZONE, or ZONE@REGION */
	bool global;
	pthread_mutex_t lock;
	uint64_t number;                      /* the last one used; starts at the microseconds since 1970 */
	struct written key[PROBE_KEYS], pair; /* pair: two items that only transactions write */
	unsigned newest, before;              /* keys whose writes were acknowledged last */
};

/* region: NULL if the canary asks only one.  Zone and region must fit probe.zone. */
void probe_init(struct probe *p, const char *table, const char *zone, const char *region);
void probe_fini(struct probe *p);

/* Make the table, unless it is there.  0, or an exit code after saying why. */
int probe_table(struct probe *p, struct client *c);

/* The next number of an item in the JSON of an answer, from *at on; 0: there is none. */
uint64_t probe_number(struct bytes json, size_t *at);
/* The last number of this key that was acknowledged; i = PROBE_KEYS: of the pair. */
uint64_t probe_acked(struct probe *p, unsigned i);

/*
 * sequence: counts the requests of this kind.  why: gets a line that says what was wrong, if anything was.
 * connected: gets whether the router has accepted a connection.
 * A probe without a region makes the table if it is missing.
 */
enum tally_verdict probe_send(struct probe *p, struct client *c, enum tally_op op, uint64_t sequence, struct buf *why,
                              bool *connected);

#endif
