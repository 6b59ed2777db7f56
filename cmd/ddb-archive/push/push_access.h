/* push_access: keeps the archive's users, roles and keys (format/access_object.h) equal to the catalogue's. */
#ifndef ARCHIVE_PUSH_PUSH_ACCESS_H
#define ARCHIVE_PUSH_PUSH_ACCESS_H

#include "format/access_object.h"

/* Zeroed, it knows nothing. */
struct push_access {
	struct access_set *set;
	uint64_t checked;       /* the version whose object this process has found intact */
	struct row_list staged; /* empty, or the row of a new object */
	uint64_t replaces;      /* the newest version that the manifest had before that */
};

/* These return 0, or an exit code after logging why. */

/* Upload the catalogue's records if the archive's are older or damaged. */
int push_access_stage(struct archive *a, struct push_access *k);
int push_access_enter(struct archive *a, void *k); /* the edit that enters them */
void push_access_fini(struct push_access *k);
int push_access_once(struct archive *a); /* all three, with a new k */

#endif
