#include "disk/sqlite/sql.h"

#include <string.h>

int sql_open(const char *path, enum sql_use use, sqlite3 **db)
{
	static const int flags[] = {
		[SQL_IMMUTABLE] = SQLITE_OPEN_READONLY,
		[SQL_WRITE] = SQLITE_OPEN_READWRITE,
		[SQL_CREATE] = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE,
	};
	struct buf uri = { 0 };
	int rc;

	/* After "file:", two slashes would begin a host name, and ":memory:" would not be a file. */
	buf_str(&uri, path[0] == '/' ? "file://" : "file:./");
	for (const char *c = path; *c != '\0'; c++)
		if (strchr("%?#", *c) != NULL)
			buf_fmt(&uri, "%%%02X", (unsigned)*c);
		else
			buf_u8(&uri, (uint8_t)*c);
	buf_str(&uri, use == SQL_IMMUTABLE ? "?immutable=1" : "");
	buf_u8(&uri, 0);
	rc = sqlite3_open_v2((const char *)uri.p, db, flags[use] | SQLITE_OPEN_URI | SQLITE_OPEN_NOMUTEX, NULL);
	buf_fini(&uri);
	return rc;
}
