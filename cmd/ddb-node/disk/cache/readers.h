/*
 * readers: the threads that read files for the event loop, many at once.  They begin as they are needed.
 * Source: cmd/ddb-node/disk/cache/DESIGN, Reads that miss.
 *
 * Tables take turns by the bytes that they read.  Background reads get only a few of the threads.
 * Does not: log, know what is in a file.  Only the loop calls these functions.
 * Fault point: store.fetch.
 */
#ifndef NODE_DISK_CACHE_READERS_H
#define NODE_DISK_CACHE_READERS_H

#include <sys/types.h>

#include "data/fair_queue.h"

#define READERS_MAX 64u

struct readers_file { /* what opening a file tells */
	int fd;       /* -1: it is not open */
	uint64_t size;
	bool in_memory; /* its file system has no disk */
};

struct readers_job {
	struct fair_item item;
	struct readers_job *next; /* among those that are done */
	const char *path;
	struct readers_file file; /* fd = -1: the thread opens the file, and fills this in */
	bool keep_open;           /* else a file that the thread has opened is closed again */
	uint64_t at;
	size_t n;
	uint8_t *to;
	uint64_t table;
	bool background;
	size_t got; /* out: less than n only at the end of the file */
	int error;  /* out: an errno, or 0 */
};

/* Carries out a job in the calling thread. */
void readers_do(struct readers_job *job);

struct readers;

/* threads_max: 1 .. READERS_MAX.  A thread calls notify when readers_done has something new. */
struct readers *readers_new(unsigned threads_max, void (*notify)(void *arg), void *arg);
/* Waits for the reads under way.  Returns the jobs that readers_done has not; one that never began has an error. */
struct readers_job *readers_free(struct readers *r);

void readers_submit(struct readers *r, struct readers_job *job); /* the job must stay until it is done */
struct readers_job *readers_done(struct readers *r);             /* as a list, the oldest first */
uint64_t readers_stalled_us(struct readers *r, uint64_t now_us); /* the longest of all threads, as stall_look */

#endif
