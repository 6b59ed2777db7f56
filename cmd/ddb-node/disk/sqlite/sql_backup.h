/*
 * sql_backup: a second copy of a small database, as SQL with checksums, from which a damaged database is made anew.
 * The file PATH-backup has a dump, and then each later transaction.  Format: ddb-store(5).
 *
 * A transaction is committed in the database, then in the backup, and only then does anything depend on it.  So after a
 * crash between the two, either state is right.  A backup that cannot be kept up to date is removed.
 * A process that does not sync keeps none.  Every -1 has been logged.
 */
#ifndef NODE_DISK_SQLITE_SQL_BACKUP_H
#define NODE_DISK_SQLITE_SQL_BACKUP_H

#include <sqlite3.h>

#include "base/bytes.h"

#define SQL_BACKUP_SUFFIX "-backup"

struct sql_backup;

/*
 * Call it before the database is opened.  If the backup is sound, and the database is missing, damaged or different,
 * the database is made anew.  `progress` is a query for a number that only grows: a sound database with a higher one
 * than its backup stays.  NULL after logging why.
 */
struct sql_backup *sql_backup_open(const char *path, const char *progress);
void sql_backup_close(struct sql_backup *b);

bool sql_backup_exists(const struct sql_backup *b);
bool sql_backup_has_mended(const struct sql_backup *b);             /* sql_backup_open has found the database damaged */
void sql_backup_note(struct sql_backup *b, const char *statements); /* the open transaction has run these */
/* Outside a transaction: makes the noted statements durable.  If there is no backup, it dumps db. */
int sql_backup_save(struct sql_backup *b, sqlite3 *db);
int sql_backup_remove(struct sql_backup *b); /* durably */

/* The contents of a file as a database in memory; NULL: they are damaged. */
sqlite3 *sql_backup_replay(struct bytes file);

#endif
