/*
 * run_sums: checksums that are appended to a run or a blob file, so that every byte of the file can be checked without
 * parsing it.  Format: ddb-store(5).
 */
#ifndef NODE_DISK_RUN_RUN_SUMS_H
#define NODE_DISK_RUN_RUN_SUMS_H

#include <sqlite3.h>

#include "base/bytes.h"

#define RUN_SUMS_PART_BYTES 65536u /* covered by one checksum */

struct run_sums_writer { /* begins all zero */
	struct buf out;  /* the caller finishes it */
	uint64_t length;
	uint32_t sum; /* of the incomplete part */
};

void run_sums_add(struct run_sums_writer *w, struct bytes v);       /* the next bytes of the file */
struct bytes run_sums_end(struct run_sums_writer *w, uint64_t run); /* what to append; it points into w->out */
uint64_t run_sums_covered(uint64_t size); /* how many bytes of a file of this size come before its checksums */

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
