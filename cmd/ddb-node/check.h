/*
 * check: is all that a store has on its disk as it was written?  Also of a node that runs: files of a store never
 * change.
 */
#ifndef NODE_CHECK_H
#define NODE_CHECK_H

#include <stdint.h>

/*
 * Read all files of the store at path, or one, at so many bytes a second (0: as fast as it goes), and print a line of
 * JSON for each, as ddb-store(5) says.  Returns an exit code: 1 if something is damaged.
 */
int check_files(const char *path, uint64_t bytes_per_s);

#endif
