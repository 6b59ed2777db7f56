/*
 * recover_access: adds the users, roles, keys and settings of a lost cluster to this one.  A record that this cluster
 * has already stays as it is, so it may be run again.  Secrets are sealed anew with this cluster's access.key.
 */
#ifndef ARCHIVE_RESTORE_RECOVER_ACCESS_H
#define ARCHIVE_RESTORE_RECOVER_ACCESS_H

#include "format/access_object.h"

struct recover_access_options {
	const char *key_file; /* the lost cluster's access.key; NULL: this home's may be that */
	bool merge;           /* add records also to a cluster that has had some, and may have revoked these */
	bool dry_run;
};

/* k: not damaged.  Returns 0, or an exit code after logging why: DDB_EXIT_INCOMPLETE if some records were left out. */
int recover_access(struct archive *a, const struct access_object *k, const struct recover_access_options *o);

#endif
