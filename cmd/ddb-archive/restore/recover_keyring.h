/*
 * recover_keyring: adds the users, roles, keys and settings of a lost cluster to this one.  A record that this cluster
 * has already stays as it is, so it may be run again.  Secrets are sealed anew with this cluster's access.key.
 */
#ifndef ARCHIVE_RESTORE_RECOVER_KEYRING_H
#define ARCHIVE_RESTORE_RECOVER_KEYRING_H

#include "format/keyring.h"

/*
 *   k         not damaged
 *   key_file  the lost cluster's access.key; NULL: this home's may be that
 * Returns 0, or an exit code after logging why: DDB_EXIT_INCOMPLETE if some records were left out.
 */
int recover_keyring(struct archive *a, const struct keyring *k, const char *key_file, bool dry_run);

#endif
