/*
 * replay: reads the archived log of a partition as a restore_plan says, and gives each entry once.
 */
#ifndef ARCHIVE_PITR_REPLAY_H
#define ARCHIVE_PITR_REPLAY_H

#include "pitr/restore_plan.h"
#include "proto/entry.h"

struct replay {
	/* Set by the caller, who zeroes the rest. */
	struct archive *a;
	const struct inventory *i;
	struct restore_plan plan;
	struct bytes low, high; /* deliver only rows in this key range; high.n = 0: no upper limit */
	/*
	 * Called in order for every row of an item, but not for index rows or system rows.  Returns 0, or an exit code
	 * that ends the replay.
	 */
	int (*row)(void *arg, const struct entry *e, const struct entry_row *row);
	bool (*reads_on)(void *arg); /* read on past the plan's time?  NULL: no */
	void *arg;
	struct row_list *cache; /* as in struct segment_reader; NULL: none */

	/* private */
	const struct restore_plan_step *step;
	uint64_t next; /* the slot that must follow */
	bool is_over;  /* all wanted entries of this step have been read */
};

/*
 * Returns 0, or an exit code after logging why.  If entries are missing, it returns DDB_EXIT_WINDOW without logging,
 * and names the first in r->plan.
 */
int replay_run(struct replay *r);

#endif
