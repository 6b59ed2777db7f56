/*
 * recover_copy: fits the plan of a recovery to what the repository really has.  It may be a copy that was made in any
 * order, or only in part.  See restore/DESIGN.
 * Functions that return int return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_RESTORE_RECOVER_COPY_H
#define ARCHIVE_RESTORE_RECOVER_COPY_H

#include "folder/folder_listing.h"
#include "restore/recover_plan.h"

struct recover_copy { /* of one folder */
	struct archive a;
	struct folder_listing listed;
	uint64_t base;        /* for folder_pin: the newest commit that has its pages; 0: the newest of all */
	uint64_t later;       /* the latest commit that the names of the objects show */
	uint64_t access;      /* the version of the newest access object */
	uint64_t missing_key; /* of an object that the table being checked needs; KEYRING_NONE: none */
	bool is_legacy;
	bool is_behind;       /* a commit after the base is damaged or missing, or lacks pages; that has been logged */
	bool has_lost_branch; /* likewise: the manifest lacks commits that the folder has (folder/branch.h) */
};

/* List the folder a->id, and move to its base.  Call recover_copy_close in either case. */
int recover_copy_open(struct recover_copy *c, const struct archive *a);
void recover_copy_close(struct recover_copy *c);

/* Make the plan, so that each table of this folder gets a time for which no object is missing. */
int recover_copy_fit(struct recover_copy *c, struct recover_plan *p);

#endif
