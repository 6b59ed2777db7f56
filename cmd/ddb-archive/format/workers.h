/*
 * workers: runs a loop on several threads, because a bucket takes tens of milliseconds for each request.
 * Only a process's first thread gets signals.  No other may call fork or setenv, or start a job: a job ends with the
 * thread that has started it.
 */
#ifndef ARCHIVE_FORMAT_WORKERS_H
#define ARCHIVE_FORMAT_WORKERS_H

#include <pthread.h>

#include "format/archive.h"

#define WORKERS_MAX 64                       /* threads of all loops of a process; fewer if it may open few files */
#define WORKERS_BYTES_MAX ((size_t)96 << 20) /* what these threads hold together, by workers_run_large */

/*
 * Call each for i = 0 .. n-1.  The calls begin in this order, and at most at_once run at a time.  own is a, or a view
 * of it that belongs to the calling thread.  each returns 0, or an exit code after logging why.  After a failure no
 * further call begins.  Returns the first failure when all calls have ended, and passes its cause to a.
 * The caller's thread takes part, and works alone if no other is to be had.  So loops may be nested, and a call must
 * never wait for a later one.
 */
int workers_run(struct archive *a, size_t n, size_t at_once, int (*each)(struct archive *own, size_t i, void *arg),
                void *arg);
/* The same for calls that each hold so many bytes of memory.  A thread is added only within WORKERS_BYTES_MAX. */
int workers_run_large(struct archive *a, size_t n, size_t at_once, size_t bytes,
                      int (*each)(struct archive *own, size_t i, void *arg), void *arg);

/* Start a thread that gets no signals, and does not count for WORKERS_MAX.  Returns false with errno. */
bool workers_start_thread(pthread_t *thread, void *(*run)(void *arg), void *arg);

#endif
