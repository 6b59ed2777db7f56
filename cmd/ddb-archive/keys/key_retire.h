/*
 * key_retire: lets an old key leave a folder without a rewrite.
 *
 * Snapshots and segments under an old key expire by themselves.  The manifest and the access records do not, and a kit
 * needs both for a recovery.  So they move to a newer key only when no table and no backup needs their own any more,
 * and only to the oldest key that is still needed.  A kit that can restore anything from the folder has that key.
 */
#ifndef ARCHIVE_KEYS_KEY_RETIRE_H
#define ARCHIVE_KEYS_KEY_RETIRE_H

#include "format/archive.h"

/* Both return 0, or an exit code after logging why. */
int key_retire_run(struct archive *a); /* a folder of format 1 is left alone */
/* A sweep must leave the newest commits.  If any of those has an earlier key than the manifest, add empty commits. */
int key_retire_commits(struct archive *a);

#endif
