/*
 * verify: one check of the archive.  It compares the storage with the manifest, works out what is lost, and records
 * the result.  The commands verify and mend, the agent's periodic check, and jobs that meet damage differ only in what
 * they read; see DESIGN.
 * The functions return 0 whatever they find, or an exit code after logging why.
 * Does not: take snapshots (mend.h), or delete a damaged object, which an operator may still restore from a copy.
 */
#ifndef ARCHIVE_VERIFY_VERIFY_H
#define ARCHIVE_VERIFY_VERIFY_H

#include "verify/faults.h"

struct verify {
	/* Set by the caller, who zeroes the rest. */
	struct faults_search search; /* with only_checksums nothing is recorded */
	char *const *names;          /* check only the tables with these n names, */
	size_t n;
	uint64_t table;     /* or only this one; 0: all */
	bool reads_present; /* besides the share, read what a restore to each own table's latest time needs, */
	uint64_t since;     /* except for the objects that were uploaded before this commit, */
	uint64_t time;      /* and what a restore to this time needs; 0: none */
	bool is_thorough;   /* as in struct verdict */
	bool is_named;      /* report all faults of an inherited folder, and not only what they cost this cluster */
	bool only_reads;    /* record nothing */
	bool is_silent;     /* log only what is new */

	uint64_t findings;     /* lines, whether they were logged or not */
	uint64_t lost_backups; /* also those that were lost before */
	bool is_unrecorded;    /* the result could not be stored; the reason was logged */
	int skipped;           /* the exit code with which a predecessor could not be checked; 0: all were */
};

/*
 * Check the folder a->id, which may be that of another cluster.  Findings in a folder that is not the cluster's own or
 * a predecessor's are only logged.
 */
int verify_folder(struct archive *a, struct verify *v);
/* Check all predecessors, in the order of their ids.  This fails only if the repository does, or the own folder. */
int verify_predecessors(struct archive *own, struct verify *v);
/* After a restore to this time has failed: read what it needs, and what the present needs. */
int verify_restore(struct archive *a, uint64_t table, uint64_t time);
/* Fail with DDB_EXIT_REFUSED if the check has met an object whose key this host lacks. */
int verify_need_keys(struct archive *a, const struct verify *v);
/* The name under which a run of verify is recorded (cron.h).  One for a copy says nothing about the archive. */
const char *verify_run_name(const struct archive *a);

#endif
