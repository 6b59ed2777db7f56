/* run_salvage: finds the sound rows of a damaged run, in any format.  Fault points: store.open, store.read. */
#ifndef NODE_DISK_RUN_RUN_SALVAGE_H
#define NODE_DISK_RUN_RUN_SALVAGE_H

#include "disk/run/manifest.h"
#include "disk/run/run.h"

/*
 * As run_find_remains, for the run at path, which may be missing.  Returns -1 after logging an error that is no damage:
 * a wrong key, a disk that fails as a whole, a lack of descriptors.
 */
int run_salvage(const char *path, const struct manifest_run *run, struct run_remains to);

#endif
