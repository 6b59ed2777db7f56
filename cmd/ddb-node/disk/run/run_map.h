/*
 * run_map: finds the blocks of a run in a memory mapping of its file, and remembers where they are.  SQLite would
 * search a B-tree for each block and copy it; in a large store each step of that search misses the processor's cache.
 * Private to sql_run.c.  Source: https://www.sqlite.org/fileformat2.html, B-tree Pages.
 * Does not: check a block, report errors, follow overflow pages.  If the map fails or misleads, the caller asks SQLite,
 * and meets any damage there.  A disk error raises SIGBUS (sql_sigbus.h).
 */
#ifndef NODE_DISK_RUN_RUN_MAP_H
#define NODE_DISK_RUN_RUN_MAP_H

#include "base/bytes.h"

struct run_map;

/* NULL: the file cannot be mapped.  The other functions accept that, and find nothing. */
struct run_map *run_map_open(const char *path, uint64_t blocks);
void run_map_close(struct run_map *m);

/* The bytes of a block, valid until run_map_close.  n = 0: the map cannot find it. */
struct bytes run_map_block(struct run_map *m, uint64_t number);

#endif
