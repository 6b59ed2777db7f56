/*
 * verdict: judges the tables of a folder by the faults of their objects, and writes the results into the manifest.
 * A result depends only on the rows and the faults, so it replaces the previous one.  If an object has come back, its
 * ranges and marks therefore go away.
 */
#ifndef ARCHIVE_VERIFY_VERDICT_H
#define ARCHIVE_VERIFY_VERDICT_H

#include "format/records.h"
#include "verify/faults.h"

struct verdict {
	/* Set by the caller, who zeroes the rest. */
	const char *folder;
	const struct faults *faults;
	struct records backups; /* of the folder, without those that the cluster has deleted */
	uint64_t end;           /* the cluster offers no later time of this folder; COVERAGE_OPEN: there is no limit */
	bool is_inherited;      /* the cluster may not change the folder */
	bool is_brief;          /* only a loss that is not acknowledged gets a line */
	bool is_thorough;       /* read all heads from format 1, also for large tables without a finding */
	bool logs;              /* the lines */
	bool stores;            /* write what belongs in the folder that is being edited: the own, or this one */

	/* Of all tables that have been judged. */
	uint64_t lines, lost_backups;
	uint64_t missing_key; /* as in struct loss */
	bool has_new_loss;
	struct buf events; /* texts about what has changed, each followed by a zero byte; the caller frees it */
};

/*
 * Judge one table, or FINDINGS_OTHER.  Returns 0, or an exit code after logging why.
 *   a        the archive of any folder of the repository, or that of an edit
 *   *is_due  the manifest has something of this result, or should have
 */
int verdict_judge(struct archive *a, struct verdict *v, uint64_t table, bool *is_due);

#endif
