/*
 * run_sums: checksums of a whole run, which stand behind its database, so that all of the file can be checked without
 * knowing what is in it.  Format: ddb-store(5).
 */
#ifndef NODE_DISK_RUN_RUN_SUMS_H
#define NODE_DISK_RUN_RUN_SUMS_H

#include <sqlite3.h>

#include "base/bytes.h"

#define RUN_SUMS_PART_BYTES 65536u /* of the database, that one checksum covers */

/* Add them to a database that is complete.  An error code of SQLite, or SQLITE_OK. */
int run_sums_put(sqlite3 *db, uint64_t run);

enum run_sums { RUN_SUMS_OK, RUN_SUMS_DAMAGED, RUN_SUMS_NONE, RUN_SUMS_GONE, RUN_SUMS_ERROR };

/*
 * Read a whole run from the disk, not from the page cache, and call each for every part that is damaged: its place in
 * the file.
 *   bytes_per_s  0: as fast as it goes
 * NONE: an earlier version of ddb wrote this file, without checksums.  GONE: there is no such file any more.  ERROR:
 * errno says why.  *size: of the file.
 */
enum run_sums run_sums_check(const char *path, uint64_t run, uint64_t bytes_per_s,
                             void (*each)(void *arg, uint64_t from, uint64_t to), void *arg, uint64_t *size);

#endif
