/*
 * run_sums: checksums that are appended to a run, so that every byte of the file can be checked without parsing it.
 * Format: ddb-store(5).
 */
#ifndef NODE_DISK_RUN_RUN_SUMS_H
#define NODE_DISK_RUN_RUN_SUMS_H

#include <sqlite3.h>

#include "base/bytes.h"

#define RUN_SUMS_PART_BYTES 65536u /* covered by one checksum */

/* Add them to a database that is complete.  An error code of SQLite, or SQLITE_OK. */
int run_sums_put(sqlite3 *db, uint64_t run);

enum run_sums { RUN_SUMS_OK, RUN_SUMS_DAMAGED, RUN_SUMS_NONE, RUN_SUMS_GONE, RUN_SUMS_ERROR };

/*
 * Reads a whole run from the disk, bypassing the page cache, and calls each with the offsets of every damaged part.
 *   bytes_per_s  0: no limit
 *   size         out: the size of the file
 * NONE: an earlier version of ddb wrote this file, without checksums.  GONE: the file was deleted.  ERROR: see errno.
 */
enum run_sums run_sums_check(const char *path, uint64_t run, uint64_t bytes_per_s,
                             void (*each)(void *arg, uint64_t from, uint64_t to), void *arg, uint64_t *size);

#endif
