/* sql: opens SQLite databases, and binds and reads blobs as struct bytes. */
#ifndef NODE_DISK_SQLITE_SQL_H
#define NODE_DISK_SQLITE_SQL_H

#include <assert.h>
#include <sqlite3.h>

#include "base/bytes.h"

enum sql_use {
	SQL_IMMUTABLE, /* nobody changes the file, so it is read without locks */
	SQL_WRITE,
	SQL_CREATE, /* the same, and a missing file is made */
};

/* As sqlite3_open_v2, for one thread.  path is the name of a file, whatever characters it has, and never a URI. */
int sql_open(const char *path, enum sql_use use, sqlite3 **db);

/* Valid until the statement is stepped or reset. */
static inline struct bytes sql_column(sqlite3_stmt *s, int i)
{
	const void *p = sqlite3_column_blob(s, i); /* before its length: the order SQLite asks for */

	return (struct bytes){ p, (size_t)sqlite3_column_bytes(s, i) };
}

/* v must stay until the statement has run.  An empty blob is not NULL. */
static inline void sql_bind(sqlite3_stmt *s, int i, struct bytes v)
{
	assert(v.n <= INT32_MAX);
	sqlite3_bind_blob(s, i, v.n > 0 ? (const void *)v.p : "", (int)v.n, SQLITE_STATIC);
}

#endif
