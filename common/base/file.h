/*
 * file: read a small file, replace a file atomically, sync a file or a directory, write a whole buffer.
 * A file is replaced by writing PATH.new and renaming it, so a reader finds the old contents or the new ones.
 * Unless it says otherwise, a function that returns int returns 0, or -1 with errno, and logs nothing.
 * Does not: inject faults; a caller with a DDB_FAULT site calls fault_hit itself.
 */
#ifndef COMMON_BASE_FILE_H
#define COMMON_BASE_FILE_H

#include "base/bytes.h"

#define FILE_TEMPORARY ".new"

int file_read(const char *path, struct buf *out); /* appends to out.  EFBIG: the file is larger than out may become */
int file_read_fd(int fd, struct buf *out);        /* the same, to the end of an open file, a pipe or a socket */
int file_read_text(const char *path, struct buf *out); /* a file that people edit, into an empty out; see text_decode */

/*
 * These replace dirname and basename.  dirname changes its argument, there are two different functions called basename,
 * and C23 rejects the declaration in musl before 1.2.5.
 */
char *file_dir_of(const char *path); /* as dirname: "a" for "a/b" and "a/b/", "." for "b".  The caller frees it */
const char *file_name_of(const char *path); /* the part after the last slash, which may be empty */

bool file_exists(const char *dir, const char *name);
bool file_is_same(const char *a, const char *b);            /* both paths lead to one file */
bool file_has_ending(const char *name, const char *ending); /* and something before it */
bool file_make_dir(const char *parent, const char *name);   /* private and durable; it may exist.  Logs a failure */
int file_failed(const char *path);                          /* logs errno, and returns DDB_EXIT_IO */

int file_write_all(int fd, struct bytes data); /* goes on after short writes and EINTR */

int file_sync(const char *path);        /* fsync a file or a directory */
int file_sync_fd(int fd);               /* the same, if it is open */
int file_sync_parent(const char *path); /* fsync the directory that holds path, which makes the name durable */

/*
 * For a process whose files nobody opens after a crash of the machine: from now on no function here syncs.  Call it
 * before threads start.
 */
void file_stop_syncing(void);
bool file_is_syncing(void);

enum file_flag {
	/* Sync the file and its directory.  Without this flag a power cut may leave the file empty. */
	FILE_DURABLE = 1,
	/* Mode 0600 instead of 0644. */
	FILE_SECRET = 2,
	/*
	 * The user has named the file.  It keeps its mode; a new one gets 0666 less the umask.  PATH.new is locked
	 * against a second writer, who gets EWOULDBLOCK.  It is no error if the directory cannot be opened or does not
	 * support fsync.
	 */
	FILE_OUTPUT = 4,
	/*
	 * Writers with this flag take turns: file_begin waits for the lock of PATH.new.  So the file stays as it is
	 * from file_begin until file_commit or file_abort.
	 */
	FILE_TURNS = 8,
};

int file_replace(const char *path, struct bytes text, unsigned flags); /* logs why it failed */

/* The same for contents that are streamed: file_begin, writes to fd, then file_commit or file_abort. */
struct file_writer {
	int fd; /* of PATH.new; -1 when the writer is closed */
	/* private */
	unsigned flags;
	char *path, *temp;
};

int file_begin(struct file_writer *w, const char *path, unsigned flags); /* on failure w is closed */
/* Closes w.  After a failure path has the old contents, or the new ones if only the steps after the rename failed. */
int file_commit(struct file_writer *w);
void file_abort(struct file_writer *w); /* removes PATH.new and closes w; harmless if w is closed; keeps errno */

/* Remove the PATH.new that a killed writer has left, unless one with FILE_OUTPUT or FILE_TURNS has it now. */
void file_remove_stale(const char *path);

#endif
