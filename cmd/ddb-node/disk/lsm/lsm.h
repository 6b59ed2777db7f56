/*
 * lsm: struct store over runs, which never change.  What is applied rests in memory, and the node's log has it, too.
 * When enough is there, it becomes a run, which is merged with others in time.  Files: ddb-store(5); DESIGN, D13.
 *
 * A thread writes; the loop reads through files of its own, so a read never waits for it.  What the thread has done is
 * reported by lsm_poll on the loop.
 * Any error of SQLite or of the disk is logged once, with the file's name, then `failed` is called on the loop.
 * Does not: retry, repair, know what is in a row beyond its size.
 */
#ifndef NODE_DISK_LSM_LSM_H
#define NODE_DISK_LSM_LSM_H

#include "store/store.h"

#define LSM_FILES 220 /* open at once, the thread's included, if options say nothing else */

struct lsm_options {
	const char *dir;      /* made if missing; its parent must be there */
	uint64_t flush_bytes; /* rows at rest become a run; merges keep to this measure, too; 0 = 32 MiB */
	uint64_t past_bytes;  /* histories have about as much at most; 0 = 8 GiB */
	uint64_t wake_us;     /* a checkpoint that was asked for is made by then; 0 = 5 s */
	/* only read: there must be a store, and nothing in the directory is renamed, removed or taken over */
	bool look;
	unsigned open_max; /* runs open in the loop, and in the thread; 0 = LSM_FILES / 2 */
	/* From the thread, and from calls on the loop: call lsm_poll on the loop soon. */
	void (*notify)(void *arg);
	/* On the loop, after the error was logged: end the process (exit code 9).  Must not return. */
	void (*failed)(void *arg);
	void *arg;
};

struct lsm;

/*
 * NULL after saying why: the disk, or a newer format.  The stores of earlier versions in the directory are taken over.
 */
struct lsm *lsm_open(const struct lsm_options *o);
struct store lsm_store(struct lsm *s);
void lsm_events(struct lsm *s, const struct store_events *e); /* before the first submit */
void lsm_poll(struct lsm *s);                                 /* deliver events; cheap when there are none */
/*
 * Writes what rests in memory, ends the thread, closes the files.  Cursors must be closed.  Reports nothing any more.
 */
void lsm_close(struct lsm *s);
bool lsm_is_merging(const struct lsm *s);
uint64_t lsm_owed(const struct lsm *s); /* bytes that it has yet to write */
void lsm_flush(struct lsm *s);          /* begin to write them */
/*
 * Begin to write those runs anew in which dropped groups have left much, as far as the disk has room for that.  To be
 * called every second or so; cheap if there are none.
 */
void lsm_tidy(struct lsm *s, bool disk_full);

#endif
