/*
 * sql_sigbus: errors of a disk under files that SQLite has mapped.  Where write(2) would return an error, a memory
 * access raises SIGBUS: there is no room for a page of a -shm (SQLite reserves a byte of each 4 KB, which is least
 * where blocks are smaller, but was seen on ext4 with any), or a page of a database cannot be read.
 * The first such access without room gets the node's reserve.
 * Like any other error of the disk, the next is told, with the file's name, and ends the process with DDB_EXIT_IO.
 */
#ifndef NODE_DISK_RUN_SQL_SIGBUS_H
#define NODE_DISK_RUN_SQL_SIGBUS_H

void sql_sigbus_watch(void); /* for the whole process; no thread that uses stores may block SIGBUS */

#endif
