/*
 * sql_vfs: SQLite's files as its own VFS has them, but bulk reaches the disk in parts, and a full disk gets the
 * node's reserve.
 *
 * SQLite writes a commit or a checkpoint at once, up to some tens of megabytes, and syncs at its end or never.  The
 * disk then has all of it to do before the next sync of the node's log, which every put waits for.  Here no file owes
 * the disk more than a part.  Only the thread that writes ever waits for one.
 */
#ifndef NODE_DISK_RUN_SQL_VFS_H
#define NODE_DISK_RUN_SQL_VFS_H

#include <stdbool.h>

#define SQL_VFS_PART_BYTES (256u << 10)
#define SQL_VFS_PART_BYTES_LARGE (2u << 20)

/* On top of what is SQLite's default by then, and the default from now on.  Only the first call does anything. */
void sql_vfs_register(void);
/* The calling thread writes in larger parts from now on: the disk gets more done, and syncs of others wait longer. */
void sql_vfs_hurry(bool yes);

#endif
