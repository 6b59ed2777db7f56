/* run_salvage: copies the sound blocks of a damaged run to a new run. */
#ifndef NODE_DISK_RUN_RUN_SALVAGE_H
#define NODE_DISK_RUN_RUN_SALVAGE_H

#include "disk/run/manifest.h"

/*
 * Copies the sound blocks of the file `from` to the new file `to`, and calls each with every lost key range, from <=
 * key < until (n = 0: unbounded).  Returns -1 after logging why nothing could be written.  The new file is not synced.
 * Both are paths of files in dir.  A row is also lost if it cannot be read from its blob file there.
 * key: that of `from`, for the new file.
 */
int run_salvage(const char *dir, const char *from, const char *to, const struct manifest_run *run, uint64_t key,
                void (*each)(void *arg, struct bytes from, struct bytes until), void *arg);
/* Can all rows that the sound run at path has in the blob files of dir be read? */
bool run_salvage_has_blobs(const char *dir, const char *path, uint64_t number);

#endif
