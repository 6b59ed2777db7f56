/*
 * bulk_round: writes items to a live table, in rounds.  A round is a set of puts with different keys, which are all in
 * flight at once.  Each is a request of its own, like a client's, except that no capacity limit applies.
 * A put is repeated while its item is locked, its partition has no leader, or the map is out of date.
 * Does not: pace, count, report.
 */
#ifndef ARCHIVE_BULK_BULK_ROUND_H
#define ARCHIVE_BULK_BULK_ROUND_H

#include "calls/locate.h"
#include "data/index.h"
#include "format/job_state.h"

#define BULK_ROUND_PUTS_MAX 256

struct bulk_round_put {
	struct buf key, item, condition;
	uint64_t line;
	bool repeated; /* it may have been carried out before */
	/*
	 * The caller sets NOT_READY, or INVALID for a record that is not to be sent.  After bulk_round_write it is OK,
	 * CONDITION_FAILED, or why the item is refused.
	 */
	enum result result;
	struct buf answer;
	struct msg_written written; /* points into answer */
	unsigned replica;           /* which one is asked next */
};

struct bulk_round {
	struct job_state *r; /* the caller sets this; its TableName and Table name the table */
	struct location to;
	struct index_set indexes;
	struct bulk_round_put put[BULK_ROUND_PUTS_MAX];
	size_t n;
};

/* These return 0, or an exit code after logging why.  If the job cannot go on, they call job_state_fail. */
int bulk_round_locate(struct bulk_round *w); /* find the table's partitions, and check that it may still be written */
int bulk_round_write(struct bulk_round *w);

bool bulk_round_has(const struct bulk_round *w, struct bytes key);
void bulk_round_clear(struct bulk_round *w);
void bulk_round_fini(struct bulk_round *w);

#endif
