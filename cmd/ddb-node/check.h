/*
 * check: ddb-node --check, which verifies the checksums of a store's files.  The node may be running, because these
 * files never change.
 */
#ifndef NODE_CHECK_H
#define NODE_CHECK_H

#include <stdint.h>

/*
 * Read all files of the store at path, or one file, at bytes_per_s (0: no limit), and print a line of JSON for each, as
 * ddb-node(8) says.  Returns an exit code: 1 if something is damaged.
 */
int check_files(const char *path, uint64_t bytes_per_s);
/* Read them all, and call damaged with the name of each damaged one.  False after logging why one cannot be read. */
bool check_store(const char *dir, void (*damaged)(void *arg, const char *name), void *arg);

#endif
