/* push_access: keeps the archive's users, roles and keys (format/access_object.h) equal to the catalogue's. */
#ifndef ARCHIVE_PUSH_PUSH_ACCESS_H
#define ARCHIVE_PUSH_PUSH_ACCESS_H

#include "format/access_object.h"

/* Zeroed, it knows nothing. */
struct push_access {
	struct access_set *set;
	uint64_t archived; /* the version that the archive is known to have */
};

/*
 * Unless k->archived is still the catalogue's version, read the archive's object, and replace it if it is older or
 * damaged.  Returns 0, or an exit code after logging why.
 */
int push_access_run(struct archive *a, struct push_access *k);
void push_access_fini(struct push_access *k);
int push_access_once(struct archive *a); /* both, with a new k */

#endif
