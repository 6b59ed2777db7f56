/*
 * held: the node holds a descriptor of each of its files, and notices when a name no longer leads to that file.
 * Source: cmd/ddb-node/DESIGN, Deleted files.  A process has one table.  Any thread may call these functions, and they
 * do nothing before held_start.
 */
#ifndef NODE_DISK_HELD_H
#define NODE_DISK_HELD_H

#include <stddef.h>
#include <stdint.h>

enum held_kind {
	HELD_SEGMENT, /* of the log; it never shrinks */
	HELD_STATE,   /* identity and manifest */
	HELD_ROWS,    /* a run or a blob file */
};

struct held_file {
	char *name; /* its whole path */
	int fd;     /* -1: there were too few descriptors */
	enum held_kind kind;
	uint64_t inode;
};

/*
 * descriptors: how many it may use.  `gone` gets all files when one has lost its name.  It runs in the thread that has
 * noticed, and must not return.
 */
void held_start(unsigned descriptors, void (*gone)(const struct held_file *all, size_t n));

/* dir_fd: the open directory `dir`, or -1.  The result is valid until held_drop; NULL: there is no such file. */
const struct held_file *held_add(int dir_fd, const char *dir, const char *name, enum held_kind kind);
void held_drop(const char *dir, const char *name); /* before the node itself removes or replaces the file */

void held_check(const struct held_file *f); /* after a sync, before anybody hears of it.  f may be NULL */
void held_check_all(void);                  /* before the process ends, and when a file is not found */
bool held_patrol(uint64_t now_us);          /* checks some files in turn.  True: a segment was truncated */

#endif
