/*
 * lock: the file CHECKPOINT.lock.  It keeps a second trigger out, and makes the next one wait for the calls that a
 * killed one has left running.  Not for several threads at once.
 */
#ifndef DDB_TRIGGER_LOCK_H
#define DDB_TRIGGER_LOCK_H

#include <stdint.h>

struct lock {
	int fd; /* commands must inherit it */
	int own_fd;
	unsigned requests;
};

#define LOCK_INIT ((struct lock){ .fd = -1, .own_fd = -1 })

/* Waits up to wait_ms for old calls.  0, or an exit code after logging why; close it in either case. */
int lock_open(struct lock *l, const char *checkpoint, uint64_t wait_ms);
void lock_close(struct lock *l); /* when no call is in progress */

/* Around each request to a function at a URL, which goes on if this process dies. */
void lock_begin_request(struct lock *l, uint64_t timeout_ms);
void lock_end_request(struct lock *l);

#endif
