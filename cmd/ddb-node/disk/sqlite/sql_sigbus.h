/*
 * sql_sigbus: handles disk errors in files that SQLite has mapped.  Where read(2) or write(2) would fail, a memory
 * access raises SIGBUS.  Either a page of a database cannot be read, or there is no room for a page of a -shm file.
 * (SQLite allocates one byte in each 4 KB.  That is too little where blocks are smaller, and has failed on ext4 with
 * any size.) The first access that finds no room spends the node's reserve.  A page of a run counts as damaged.  Any
 * other error is logged with the file's name, and ends the process with DDB_EXIT_IO.
 */
#ifndef NODE_DISK_SQLITE_SQL_SIGBUS_H
#define NODE_DISK_SQLITE_SQL_SIGBUS_H

void sql_sigbus_watch(void); /* for the whole process; no thread that uses stores may block SIGBUS */
/*
 * A page of a run does not end the process, but reads as zeros from then on.  True: that has happened to this thread
 * since the last call, so what it has read may be wrong.
 */
bool sql_sigbus_has_blanked(void);

#endif
