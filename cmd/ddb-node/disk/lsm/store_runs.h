/*
 * store_runs: struct store over runs, which never change.  What is applied rests in memory, and the node's log has it, too.  When enough is
 * there, it becomes a run, which is merged with others in time.  Files: ddb-store(5); DESIGN, D13.
 *
 * A thread writes; the loop reads through files of its own, so a read never waits for it.  What the thread has done is reported by
 * store_runs_poll on the loop.
 * Any error of SQLite or of the disk is logged once, with the file's name, then `failed` is called on the loop.
 * Does not: retry, repair, know what is in a row beyond its size.
 */
#ifndef DISK_STORE_RUNS_H
#define DISK_STORE_RUNS_H

#include "store/store.h"

#define STORE_RUNS_FILES 220                     /* open at once, the thread's included, if options say nothing else */

struct store_runs_options {
	const char *dir;                 /* made if missing; its parent must be there */
	uint64_t flush_bytes;            /* rows at rest become a run; merges keep to this measure, too; 0 = 32 MiB */
	uint64_t past_bytes;             /* histories have about as much at most; 0 = 8 GiB */
	uint64_t wake_us;                /* a checkpoint that was asked for is made by then; 0 = 5 s */
	bool look;                       /* only read: there must be a store, and nothing in the directory is renamed, removed or taken over */
	unsigned open_max;               /* runs open in the loop, and in the thread; 0 = STORE_RUNS_FILES / 2 */
	/* From the thread, and from calls on the loop: call store_runs_poll on the loop soon. */
	void (*notify)(void *arg);
	/* On the loop, after the error was logged: end the process (exit code 9).  Must not return. */
	void (*failed)(void *arg);
	void *arg;
};

struct store_runs;

/* NULL after saying why: the disk, or a newer format.  The stores of earlier versions in the directory are taken over. */
struct store_runs *store_runs_open(const struct store_runs_options *o);
struct store store_runs_store(struct store_runs *s);
void store_runs_events(struct store_runs *s, const struct store_events *e);      /* before the first submit */
void store_runs_poll(struct store_runs *s);              /* deliver events; cheap when there are none */
/* Writes what rests in memory, ends the thread, closes the files.  Cursors must be closed.  Reports nothing any more. */
void store_runs_close(struct store_runs *s);
bool store_runs_is_merging(const struct store_runs *s);
uint64_t store_runs_owed(const struct store_runs *s);    /* bytes that it has yet to write */
void store_runs_flush(struct store_runs *s);             /* begin to write them */
/*
 * Begin to write those runs anew in which dropped groups have left much, as far as the disk has room for that.  To be called every second or
 * so; cheap if there are none.
 */
void store_runs_tidy(struct store_runs *s, bool disk_full);

#endif
