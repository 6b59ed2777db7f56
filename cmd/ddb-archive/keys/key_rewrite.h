/*
 * key_rewrite: encrypts again, under the first key, everything that is plain or has another key, and deletes the old
 * objects.  Afterwards a kit without that key opens nothing.  Several hosts may rewrite at once, and a run that was
 * killed is simply repeated.
 */
#ifndef ARCHIVE_KEYS_KEY_REWRITE_H
#define ARCHIVE_KEYS_KEY_REWRITE_H

#include "keys/key_usage.h"

/*
 * On success *after is a new count, which shows what is left: objects that are damaged, whose key is missing, or that
 * belong to a predecessor which is not taken over.  Returns 0, or an exit code after logging why.  Call key_usage_fini
 * in either case.  The repository must have a key, and cron must hold CRON_REWRITE.
 */
int key_rewrite_run(struct archive *a, struct cron *cron, struct key_usage *after);

#endif
