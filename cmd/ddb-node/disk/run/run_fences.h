/*
 * run_fences: fence pointers.  They find the likely block of a key in memory, and read it without an SQL statement.
 * Private to sql_run.c.
 * Does not: check a block, report errors.  If the fences fail or mislead, the caller uses the run's index, and meets
 * any damage there.
 */
#ifndef NODE_DISK_RUN_RUN_FENCES_H
#define NODE_DISK_RUN_RUN_FENCES_H

#include <sqlite3.h>

#include "base/bytes.h"

#define RUN_FENCES_BLOCK_BYTES_MAX 16384 /* for a larger block, the index costs little beside the read */

struct run_fences;

/* A run without usable fences, as earlier versions wrote it, gets fences that find nothing. */
struct run_fences *run_fences_open(sqlite3 *db, uint64_t blocks);
void run_fences_close(struct run_fences *f); /* before db */

/* The number of the block; 0: the fences cannot find it. */
uint64_t run_fences_find(const struct run_fences *f, struct bytes key);
/* Reads a block into room, and returns its bytes; n = 0: it is too large, or cannot be read. */
struct bytes run_fences_read(struct run_fences *f, uint64_t number, uint8_t room[RUN_FENCES_BLOCK_BYTES_MAX]);

#endif
