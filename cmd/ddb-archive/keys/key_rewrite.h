/*
 * key_rewrite: encrypts anew, under the first key, each object that is plain or has another key.
 * An object keeps its name and contents, and is replaced atomically, only if it is still the one that was read.  So a
 * reader notices nothing, and an object that prune deletes meanwhile stays deleted.  Several hosts may rewrite at
 * once, and a run that was killed is simply repeated.
 */
#ifndef ARCHIVE_KEYS_KEY_REWRITE_H
#define ARCHIVE_KEYS_KEY_REWRITE_H

#include "keys/key_usage.h"

/*
 * On success *after is a new count, which shows what is left: objects that are damaged, whose key is missing, or that
 * belong to a predecessor which still writes.  Returns 0, or an exit code after logging why.  Call key_usage_fini in
 * either case.  The repository must have a key, and cron must hold CRON_REWRITE.
 */
int key_rewrite_run(struct archive *a, struct cron *cron, struct key_usage *after);
/*
 * Rewrite the small objects that no snapshot replaces, on any storage.  It may bring back an object that another host
 * deletes at that moment, so it takes only those for which that is harmless.  cron must hold CRON_DELETE.
 */
int key_rewrite_small(struct archive *a, struct cron *cron);

#endif
