/*
 * sql_vfs: a VFS on top of SQLite's own.  It syncs large writes in parts, and spends the node's reserve on a full disk.
 *
 * SQLite writes a commit or a checkpoint at once, up to tens of megabytes, and syncs at the end or never.  The next
 * sync of the node's WAL, which every put waits for, would then queue behind all of that.  With this VFS no file has
 * more than one part unsynced, and only the writing thread waits for it.
 */
#ifndef NODE_DISK_SQLITE_SQL_VFS_H
#define NODE_DISK_SQLITE_SQL_VFS_H

#include <stddef.h>

#define SQL_VFS_PART_BYTES (256u << 10)
#define SQL_VFS_PART_BYTES_LARGE (2u << 20)

/* Wraps SQLite's default VFS and becomes the new default.  Only the first call does anything. */
void sql_vfs_register(void);
/* yes: the calling thread syncs in large parts.  It then writes faster, and the syncs of others wait longer. */
void sql_vfs_hurry(bool yes);
size_t sql_vfs_part_bytes(void); /* of the calling thread, for the files that it writes without SQLite */

#endif
