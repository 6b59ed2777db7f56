/*
 * log_queue: keeps standard error from blocking a daemon, whether it is a file, a pipe, a socket or a terminal.
 * A thread writes the lines, and exists only while there are any.  Lines that do not fit into the queue, or whose write
 * fails, are lost and counted.
 *
 * The caller that starts the thread waits for it, so that a crash loses no line while standard error works.  All such
 * waits together get a hundredth of the time, and at most LOG_QUEUE_WAIT_US in a row.
 * A child of fork begins with an empty queue.
 */
#ifndef COMMON_BASE_LOG_QUEUE_H
#define COMMON_BASE_LOG_QUEUE_H

#include "base/bytes.h"

#define LOG_QUEUE_WAIT_US 20000
#define LOG_QUEUE_FLUSH_US 2000000
#define LOG_QUEUE_BYTES_MAX (1u << 20)

/* Until this call, lines are written directly.  Call it before threads start, and again after log_file_open. */
void log_queue_open(void);
/* The same, if the program's output (out.h) is only messages.  It is queued where it shares standard error's stream. */
void log_queue_open_for_output(void);
bool log_queue_takes(int fd); /* for out.c */
void log_queue_write(struct bytes lines);
uint64_t log_queue_lost(void); /* lines, since the start of the process */

/* Wait until all is written, or the present write is LOG_QUEUE_FLUSH_US old.  exit(3) does this by itself. */
void log_queue_flush(void);
[[noreturn]] void log_queue_exit(int code); /* flush, then _exit */

#endif
