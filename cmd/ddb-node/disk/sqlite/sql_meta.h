/*
 * sql_meta: struct store_meta as nine SQL columns: applied, clock, deleted_clock, hash, rows, bytes, config_slot,
 * config, locals.
 */
#ifndef NODE_DISK_SQLITE_SQL_META_H
#define NODE_DISK_SQLITE_SQL_META_H

#include <sqlite3.h>

#include "store/store.h"

#define SQL_META_LOCALS_BYTES 100

/* Binds parameters first .. first + 8; scratch must live until the statement has run. */
void sql_meta_bind(sqlite3_stmt *s, int first, const struct store_meta *m, uint8_t scratch[SQL_META_LOCALS_BYTES]);
/* False: damaged.  Without with_hash, that column is ignored and the hash is all zeros. */
bool sql_meta_column(sqlite3_stmt *s, int first, bool with_hash, struct store_meta *out);
uint32_t sql_meta_crc(uint32_t sum, const struct store_meta *m); /* continues a CRC-32 over all of m */

#endif
