/*
 * sql_map: finds the blocks of a run in a memory mapping of its file, and remembers where they are.  SQLite would
 * search a B-tree for each block and copy it; in a large store each step of that search misses the processor's cache.
 * Private to sql_run.c.  Source: https://www.sqlite.org/fileformat2.html, B-tree Pages.
 * Does not: check a block, report errors, follow overflow pages.  If the map fails or misleads, the caller asks SQLite,
 * and meets any damage there.  A disk error raises SIGBUS (sql_sigbus.h).
 */
#ifndef NODE_DISK_SQLITE_SQL_MAP_H
#define NODE_DISK_SQLITE_SQL_MAP_H

#include "base/bytes.h"

struct sql_map;

/* NULL: the file cannot be mapped.  The other functions accept that, and find nothing. */
struct sql_map *sql_map_open(const char *path, uint64_t blocks);
void sql_map_close(struct sql_map *m);

/* The bytes of a block, valid until sql_map_close.  n = 0: the map cannot find it. */
struct bytes sql_map_block(struct sql_map *m, uint64_t number);

#endif
