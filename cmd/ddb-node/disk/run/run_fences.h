/*
 * run_fences: the block in which a key most likely lies, found in memory and read without a statement of SQLite.
 * Private to run.c.
 * Does not: check a block, report errors.  If the fences fail or mislead, the caller asks the run's index, and meets
 * any damage there.
 */
#ifndef NODE_DISK_RUN_RUN_FENCES_H
#define NODE_DISK_RUN_RUN_FENCES_H

#include <sqlite3.h>

#include "base/bytes.h"

#define RUN_FENCES_BLOCK_BYTES_MAX 16384 /* of a larger block, finding costs little beside reading */

struct run_fences;

/* A run without usable fences, as earlier versions wrote it, gets fences that find nothing. */
struct run_fences *run_fences_open(sqlite3 *db, uint64_t blocks);
void run_fences_close(struct run_fences *f); /* before db */

/* Reads the block into room, and tells its number.  Returns its bytes; n = 0: the fences cannot tell. */
struct bytes run_fences_read(struct run_fences *f, struct bytes key, uint8_t room[RUN_FENCES_BLOCK_BYTES_MAX],
                             uint64_t *number);

#endif
