/*
 * sql_heads: the heads of the blocks (run_format.h).
 * They find the likely block of a key in memory, and read it without an SQL statement.
 * Private to sql_run.c.
 * Does not: check a block, report errors.  If the heads fail or mislead, the caller uses the run's index, and meets
 * any damage there.
 */
#ifndef NODE_DISK_SQLITE_SQL_HEADS_H
#define NODE_DISK_SQLITE_SQL_HEADS_H

#include <sqlite3.h>

#include "base/bytes.h"

#define SQL_HEADS_BLOCK_BYTES_MAX 16384 /* for a larger block, the index costs little beside the read */

struct sql_heads;

/* A run without usable heads, as earlier versions wrote it, gets heads that find nothing. */
struct sql_heads *sql_heads_open(sqlite3 *db, uint64_t blocks);
void sql_heads_close(struct sql_heads *f); /* before db */

/* The number of the block; 0: the heads cannot find it. */
uint64_t sql_heads_find(const struct sql_heads *f, struct bytes key);
/* Reads a block into room, and returns its bytes; n = 0: it is too large, or cannot be read. */
struct bytes sql_heads_read(struct sql_heads *f, uint64_t number, uint8_t room[SQL_HEADS_BLOCK_BYTES_MAX]);

#endif
