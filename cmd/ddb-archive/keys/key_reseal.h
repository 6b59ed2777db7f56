/* key_reseal: gives rows new objects, which have the same contents under another key. */
#ifndef ARCHIVE_KEYS_KEY_RESEAL_H
#define ARCHIVE_KEYS_KEY_RESEAL_H

#include "format/archive.h"

/*
 * Reseal the rows with this prefix whose objects are plain or have an older key.  The objects of a batch are uploaded
 * concurrently, and entered in one commit, which marks the old ones as expired.  A row stays as it is if another
 * process has changed it meanwhile, or if its object is damaged, missing, or needs a missing key.
 * after_batch may be NULL.  It gets the size of the batch, and ends the run by returning an exit code.
 * The folder must have a manifest.  Returns 0, or an exit code after logging why.
 */
int key_reseal_run(struct archive *a, const char *prefix, uint64_t key_id,
                   int (*after_batch)(struct archive *a, void *arg, uint64_t bytes), void *arg);

#endif
