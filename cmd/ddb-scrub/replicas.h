/*
 * replicas: reads the replicas of one partition as of the same slot, while writes go on.
 *
 * 	code = replicas_open(&c, s, "items", low);
 * 	if (code == 0) code = replicas_barrier(&c);
 * 	if (code == 0) code = replicas_sum(&c);    -- c.sum, for judge
 * 	replicas_close(&c);
 */
#ifndef SCRUB_REPLICAS_H
#define SCRUB_REPLICAS_H

#include "calls/locate.h"
#include "judge.h"
#include "scrub.h"

#define REPLICAS_CATALOGUE "#catalogue" /* the catalogue's name in findings */

struct copy {
	const char *addr, *node;
	bool away;    /* it does not answer, or is not at the barrier */
	bool damaged; /* it cannot read its rows */
	bool done;
	struct buf next;
	uint64_t since_ms; /* since when it has not been ready; 0: it is ready */
};

struct replicas {
	struct scrub *s;
	struct location location;
	struct location_part *part; /* points into location */
	struct bytes low, high;     /* as of the barrier; owned */
	struct digest_range range;
	uint64_t slot, time; /* of the barrier */
	uint64_t bytes;      /* of all copies that were read */
	size_t n, members;   /* members: how many replicas there should be */
	struct copy copy[JUDGE_COPIES_MAX];
	struct judge_copy *sum; /* n; owned */
};

/*
 * Finds the partition of the table that has the key `low`.  These functions return 0 or an exit code; call
 * replicas_close in either case.
 */
int replicas_open(struct replicas *c, struct scrub *s, const char *table, struct bytes low);
void replicas_close(struct replicas *c);

int replicas_barrier(struct replicas *c); /* makes all replicas keep their current rows; logs a failure */
int replicas_sum(struct replicas *c);     /* reads the digests.  DDB_EXIT_INCOMPLETE: the run must stop */
void replicas_keep(struct replicas *c);   /* a keep-alive: replicas release the rows after 30 s without a request */

/*
 * Calls each with every row of one replica in from <= key < to.  `rows` selects the form of the value (data/digest.h).
 * False: not all rows could be read.
 */
bool replicas_rows(struct replicas *c, size_t copy, struct bytes from, struct bytes to, enum digest_rows rows,
                   void (*each)(void *arg, struct bytes key, struct bytes value), void *arg);

#endif
