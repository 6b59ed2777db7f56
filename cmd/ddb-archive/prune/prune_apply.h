/* prune_apply: prunes the tables of one folder: it plans, merges, commits, sweeps, and prints the result. */
#ifndef ARCHIVE_PRUNE_PRUNE_APPLY_H
#define ARCHIVE_PRUNE_PRUNE_APPLY_H

#include "format/predecessor.h"
#include "prune/prune.h"
#include "prune/sweep.h"

struct prune { /* one run */
	struct prune_options o;
	char *const *name; /* of the tables to prune; all if there is none */
	size_t names;
	struct archive *folder; /* views: the cluster's own, and the predecessors that it has taken over */
	size_t folders;
	struct predecessor_origin *origin; /* of the tables of all these */
	size_t origins;
	uint64_t now;
	uint64_t present;     /* retention counts back from here: now, unless this host's clock is suspect */
	uint64_t leap;        /* of the clocks, which `present` leaves out */
	enum sweep_mode mode; /* with SWEEP_FULL the objects that would expire are deleted without a commit */
	struct erase erase;
	_Atomic int skipped; /* the exit code of a table that was not pruned or not merged, while the others were */
};

#define PRUNE_APPLY_DAYS 35 /* the retention period of system backups, and of tables that set none */

/* Returns 0, or an exit code after logging why. */
int prune_apply(struct prune *p, struct archive *a);

#endif
