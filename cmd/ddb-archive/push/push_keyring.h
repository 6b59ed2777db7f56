/* push_keyring: keeps the archive's users, roles and keys (format/keyring.h) equal to the catalogue's. */
#ifndef ARCHIVE_PUSH_PUSH_KEYRING_H
#define ARCHIVE_PUSH_PUSH_KEYRING_H

#include "format/keyring.h"

/* Zeroed, it knows nothing. */
struct push_keyring {
	struct access_set *set;
	uint64_t archived; /* the version that the archive is known to have */
};

/*
 * Unless k->archived is still the catalogue's version, read the archive's object, and replace it if it is older or
 * damaged.  Returns 0, or an exit code after logging why.
 */
int push_keyring_run(struct archive *a, struct push_keyring *k);
void push_keyring_fini(struct push_keyring *k);
int push_keyring_once(struct archive *a); /* both, with a new k */

#endif
