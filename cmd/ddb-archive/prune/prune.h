/*
 * prune: applies retention.  It deletes the objects that no restore within a table's retention period needs, and that
 * no backup needs.  prune_plan.h decides which these are.
 */
#ifndef ARCHIVE_PRUNE_PRUNE_H
#define ARCHIVE_PRUNE_PRUNE_H

#include "format/archive.h"
#include "run/cron.h"

struct prune_options {
	uint64_t within_ms;        /* retention period; 0: each table's own */
	uint64_t max_bytes;        /* shorten the period until the archive has at most this size; 0: no limit */
	uint64_t max_delete;       /* stop after so many objects */
	bool trust_clock;          /* follow a leap of the clock at once */
	const char *delete_backup; /* its ARN or id; NULL: none */
	bool is_routine;           /* the agent has started this run, so expired objects get a grace period */
	bool dry_run, quiet;
};

/*
 * Prune the tables names[0..n), or all tables if n is 0.  Returns 0, or an exit code after logging why:
 * DDB_EXIT_NEGATIVE if a damaged table was skipped, DDB_EXIT_INCOMPLETE if the next run has to continue.
 */
int prune_run(struct archive *a, struct cron *cron, const struct prune_options *o, char *const *names, size_t n);

#endif
