/*
 * copies: the replicas of one partition as of the same slot, while writes go on.
 *
 *	code = replicas_open(&c, s, "items", low);
 *	if (code == 0) code = replicas_barrier(&c);
 *	if (code == 0) code = replicas_sum(&c);    -- c.sum, for judge
 *	replicas_close(&c);
 */
#ifndef SCRUB_REPLICAS_H
#define SCRUB_REPLICAS_H

#include "cluster/locate.h"
#include "judge.h"
#include "scrub.h"

#define REPLICAS_CATALOGUE "#catalogue" /* the name of the table of all tables here */

struct copy {
	const char *addr, *node;
	bool away;    /* it does not answer, or is not at the barrier */
	bool damaged; /* it cannot read its rows */
	bool done;
	struct buf next;
	uint64_t since_ms; /* that it is waited for */
};

struct replicas {
	struct scrub *s;
	struct location location;
	struct location_part *part; /* in place */
	struct bytes low, high;     /* as of the barrier; owned */
	struct digest_range range;
	uint64_t slot, time; /* of the barrier */
	uint64_t bytes;      /* of all copies that were read */
	size_t n, members;   /* members: how many replicas there should be */
	struct copy copy[JUDGE_COPIES_MAX];
	struct judge_copy *sum; /* n; owned */
};

/*
 * The partition of that table that has the key `low`.  Each 0, or an exit code; replicas_close is to be called in
 * either case.
 */
int replicas_open(struct replicas *c, struct scrub *s, const char *table, struct bytes low);
void replicas_close(struct replicas *c);

int replicas_barrier(struct replicas *c); /* have all replicas keep their rows as of now; says why it fails */
int replicas_sum(struct replicas *c);     /* DDB_EXIT_INCOMPLETE: the run is over */
void replicas_keep(struct replicas *c);   /* they forget them after 30 s, if nobody asks */

/*
 * Rows of one replica with from <= key < to: each is called with the key and what sums.h says of `rows`.  False: not
 * all could be read.
 */
bool replicas_rows(struct replicas *c, size_t copy, struct bytes from, struct bytes to, enum digest_rows rows,
                   void (*each)(void *arg, struct bytes key, struct bytes value), void *arg);

#endif
