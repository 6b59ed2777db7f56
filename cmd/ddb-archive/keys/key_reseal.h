/* key_reseal: gives rows new objects, which have the same contents under another key. */
#ifndef ARCHIVE_KEYS_KEY_RESEAL_H
#define ARCHIVE_KEYS_KEY_RESEAL_H

#include "format/archive.h"
#include "manifest/row_list.h"

/*
 * Upload the objects concurrently, and enter them in one commit, which marks the old ones as expired.  A row stays as
 * it is if another process has changed it meanwhile, or if its object is damaged, missing, or needs a missing key.  The
 * folder must have a manifest.  Returns 0, or an exit code after logging why.
 */
int key_reseal_rows(struct archive *a, const struct row_list *rows, uint64_t key_id);

#endif
