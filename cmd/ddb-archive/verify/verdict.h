/*
 * verdict: judges one table by the faults of its objects, and writes the result into the manifest.
 * The result depends only on the rows and the faults, so it replaces the previous one.  If an object has come back, its
 * ranges and marks therefore go away.
 * Functions return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_VERIFY_VERDICT_H
#define ARCHIVE_VERIFY_VERDICT_H

#include "format/records.h"
#include "verify/faults.h"
#include "verify/findings.h"

struct verdict_folder {
	const char *id;
	bool is_inherited; /* the cluster may not change it, and cares only for its backups */
	bool is_thorough;  /* read all heads from format 1, also for large tables without a finding */
	struct faults faults;
	struct records backups; /* without those that the cluster has deleted */
};

struct verdict {
	struct finding finding; /* unacknowledged if it has a loss that is new, or has not been accepted yet */
	struct records backups; /* those that are lost, with `why`, and those that only have a mark, without */
	bool is_new;            /* a time or a backup is lost that was not before */
	bool is_due;            /* the manifest has something of it, or should have */
	uint64_t lines;         /* of findings, for the log */
	uint64_t missing_key;   /* as in struct loss */
	bool forgets;           /* the stored finding has more faulty objects */
};

/*
 * a: the archive of any folder of the repository, or that of an edit.  table may be FINDINGS_OTHER.  logs: write a line
 * for each finding.  Call verdict_fini in either case.
 */
int verdict_make(struct archive *a, const struct verdict_folder *f, uint64_t table, bool logs, struct verdict *out);
/* For an edit of the own folder, or of the folder f.  It writes what belongs there. */
int verdict_store(struct archive *a, const struct verdict_folder *f, const struct verdict *v);
void verdict_fini(struct verdict *v);

#endif
