/*
 * append_file: writes a new file from its beginning to its end, and then its checksums (run_sums.h).
 * It syncs in parts, so that no sync of the WAL queues behind much data, and spends the reserve on a full disk.
 * Every -1 has been logged.
 */
#ifndef NODE_DISK_RUN_APPEND_FILE_H
#define NODE_DISK_RUN_APPEND_FILE_H

#include "disk/run/run_sums.h"

struct append_file {
	char *path;
	int fd;
	uint64_t written, synced;
	struct run_sums_writer sums;
};

/* name: of the new file in dir, which is open as dir_fd.  f is to be closed, also on failure. */
int append_file_open(struct append_file *f, const char *dir, int dir_fd, const char *name);
int append_file_add(struct append_file *f, struct bytes v, size_t unsynced_max);
int append_file_end(struct append_file *f, uint64_t number); /* appends the checksums, without a sync */
void append_file_close(struct append_file *f);

#endif
