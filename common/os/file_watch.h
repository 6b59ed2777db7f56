/*
 * file_watch: says when a daemon must read one of its files again.
 * Reading can fail for a cause that passes while the file stays the same, such as a lack of descriptors.  The file may
 * revoke a key or a host, so a reader that has failed must ask for a retry.
 * Does not: open the file, log, read a clock.
 */
#ifndef COMMON_OS_FILE_WATCH_H
#define COMMON_OS_FILE_WATCH_H

#include <stdint.h>
#include <sys/stat.h>

#define FILE_WATCH_RETRY_MS 5000

struct file_watch {        /* zeroed: the file was missing */
	struct stat seen;  /* at the last look */
	uint64_t retry_ms; /* when to read it in any case; 0: never */
};

/*
 * Has the file changed since the last call, if only in its mode or owner?  Call it before reading the file, so that no
 * change is missed.
 */
bool file_watch_has_changed(struct file_watch *w, const char *path);
/* The same, but also true once when FILE_WATCH_RETRY_MS have passed since file_watch_failed. */
bool file_watch_is_due(struct file_watch *w, const char *path, uint64_t now_ms);
void file_watch_failed(struct file_watch *w, uint64_t now_ms);

#endif
