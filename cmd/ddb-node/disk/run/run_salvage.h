/* salvage: what is whole of a damaged run, in a run of its own. */
#ifndef NODE_DISK_RUN_RUN_SALVAGE_H
#define NODE_DISK_RUN_RUN_SALVAGE_H

#include "disk/run/manifest.h"

/*
 * Write all sound blocks of the run in the file `from` to the new file `to`, and call each for what is missing there:
 * the keys that were in from <= key < until (n = 0: open).  -1 after logging why nothing could be written.  The new
 * file is not synced.
 */
int run_salvage(const char *from, const char *to, const struct manifest_run *run,
                void (*each)(void *arg, struct bytes from, struct bytes until), void *arg);

#endif
