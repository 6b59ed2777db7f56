/* follow_snapshots: the child processes that take the snapshots which a round has found due. */
#ifndef ARCHIVE_PUSH_FOLLOW_SNAPSHOTS_H
#define ARCHIVE_PUSH_FOLLOW_SNAPSHOTS_H

#include "base/spawn.h"
#include "push/round.h"

#define FOLLOW_SNAPSHOTS_MAX 6

struct follow_snapshots {      /* zeroed at first, but for the options */
	char *const *options;  /* for the children; ends with NULL */
	uint64_t succeeded_ms; /* when a child last did */
	uint64_t last;         /* the table whose child was started last */
	struct follow_snapshots_child {
		struct spawn process;
		uint64_t table;
	} child[FOLLOW_SNAPSHOTS_MAX];
};

/* Start as many as there is room for.  A table gets at most one between two rounds.  True: some are running. */
bool follow_snapshots_start(struct follow_snapshots *s, struct round *r);
/* Reap those that have ended, and have the chains of their tables read again.  True: one has succeeded. */
bool follow_snapshots_reap(struct follow_snapshots *s, struct round *r);
void follow_snapshots_stop(struct follow_snapshots *s);

#endif
