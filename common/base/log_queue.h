/*
 * log_queue: keeps a log file on a disk that hangs from blocking a daemon.
 * A thread writes the lines, and exists only while there are any.  The caller waits until its line is written, so a
 * crash loses none.  But once a write has lasted LOG_QUEUE_WAIT_MS, callers go on, and their lines wait in memory.
 * Those beyond LOG_QUEUE_BYTES_MAX are lost.
 * Does not: apply to pipes, sockets and terminals, nor to a child after fork.
 */
#ifndef COMMON_BASE_LOG_QUEUE_H
#define COMMON_BASE_LOG_QUEUE_H

#include <stddef.h>

#define LOG_QUEUE_WAIT_MS 200
#define LOG_QUEUE_BYTES_MAX (64u << 10)

void log_queue_open(void); /* before threads start.  Until then, lines are written directly */
/* For log.c: write a line to standard error.  Returns how many lines were lost before this one, once the file works. */
unsigned log_queue_write(const char *line, size_t n);

#endif
