/*
 * recover_read: finds out what the archive of a lost cluster has of its tables, as the input of recover_plan.h.
 * A table that the lost cluster got from a predecessor, and never archived, is read in the archive of that one.
 * Does not: contact the cluster.
 */
#ifndef ARCHIVE_RESTORE_RECOVER_READ_H
#define ARCHIVE_RESTORE_RECOVER_READ_H

#include "format/archive.h"
#include "restore/recover_plan.h"

struct recover_read_options {
	char **names; /* of the tables to read; none: all */
	size_t names_n;
	bool inexact;  /* ignore transactions of which only a part may be archived */
	uint64_t time; /* to recover to; 0: the latest */
};

/*
 * *out ascends by id, and is freed with recover_plan_free.  Damage is logged, and sets *incomplete.
 * Returns 0, or an exit code after logging why.
 */
int recover_read(const struct archive *lost, const struct recover_read_options *o, struct recover_plan **out, size_t *n,
                 bool *incomplete);

#endif
