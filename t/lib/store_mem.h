/*
 * store_mem: struct store for the simulator: all data is in memory, and the simulator decides when each step happens.
 *
 * Submitted jobs wait.  store_mem_step carries out one job, as the thread of store_sqlite would; readers see its
 * rows from then on.  store_mem_poll reports the jobs that were carried out, as the loop would learn of them.  Between the two,
 * before and after, the node may crash.
 *
 * A group keeps the states after each transaction since its last checkpoint: SQLite with synchronous=NORMAL may lose
 * the newest transactions, in order, and never a part of one.  States share their nodes (a treap copied along the
 * path that changes), so that keeping one, a snapshot and a crash cost next to nothing.  An installation or a drop
 * that was carried out is durable at once.
 * Histories (change_log_id.h) and the group that they are of lose what came last, as if they were one.
 * Reads within an attempt miss at random, if the simulator asks for that.  The store has no cache: a row that no wait
 * holds in memory may miss again at once.
 * Does not: read a clock, roll the simulator's dice, call the simulator back but for events.
 */
#ifndef LIB_STORE_MEM_H
#define LIB_STORE_MEM_H

#include "cmd/ddb-node/store/store.h"

struct store_mem;

struct store_mem *store_mem_new(void);
void store_mem_free(struct store_mem *m);                /* cursors must be closed */
struct store store_mem_store(struct store_mem *m);
/* For a node that starts; failed may return here (then only crash, wipe and free may follow). */
void store_mem_events(struct store_mem *m, const struct store_events *e, void (*failed)(void *arg), void *arg);
/* Checkpoint a group unasked after that many transactions, 0 = never (until then). */
void store_mem_checkpoint_every(struct store_mem *m, unsigned transactions);

/*
 * Carry out the next job.  False if there is none that can be.  No cursor but snapshots may be open: they live within
 * one event.
 */
bool store_mem_step(struct store_mem *m);
void store_mem_poll(struct store_mem *m);                /* report everything carried out so far */
size_t store_mem_waiting(const struct store_mem *m);     /* submitted and not carried out */
size_t store_mem_unreported(const struct store_mem *m);  /* carried out and not reported */

/* From now on so many reads in a thousand miss, unless a wait holds their rows.  At first none does. */
void store_mem_miss(struct store_mem *m, unsigned permille, uint64_t seed);
/* End the fetches of one wait that is awaited, chosen at random, and call its `ready`.  False: there is none. */
bool store_mem_fetch(struct store_mem *m);
struct store_mem_reads {
	uint64_t missed;
	uint64_t blocking;                       /* reads outside an attempt */
	uint64_t blocked, mends, wrong_mends;    /* reads that met a hole; mends; those that left other rows than were lost */
	size_t waits, awaited;                   /* that are not released; of these, those that store_mem_fetch can end */
};
const struct store_mem_reads *store_mem_reads(const struct store_mem *m);

/*
 * The node is gone: jobs, waits, reports and installations under way are forgotten.  keep is asked for each group, in the
 * order of their ids, how many of the n transactions since the checkpoint survive, 0..n; NULL: all, as after a kill
 * -9.  It is not asked for histories.  Close cursors before or after.
 */
void store_mem_crash(struct store_mem *m, unsigned (*keep)(void *arg, uint64_t group, unsigned n), void *arg);
struct store_mem *store_mem_copy(const struct store_mem *m); /* after a crash: a new store, with all that m has applied */
void store_mem_wipe(struct store_mem *m);                /* a crash, and a new disk */
/* After a crash, before the next start: the group has given up all its rows.  False: it has no store. */
bool store_mem_damage(struct store_mem *m, uint64_t group);
/*
 * At any time: the range becomes a hole, in which rows vanish and former ones come back, by the seed.  A node that runs
 * is told.  False: the group has no store, or a job under way.
 */
bool store_mem_hole(struct store_mem *m, uint64_t group, struct hole range, uint64_t seed);
/* Both have the group.  Leaves out the holes that came with a snapshot, because that store never had those rows. */
bool store_mem_has_same_rows(const struct store_mem *a, const struct store_mem *b, uint64_t group);
bool store_mem_has_holes(const struct store_mem *m);     /* now, or after a power cut */
bool store_mem_is_holed(const struct store_mem *m, uint64_t group); /* the same for one store */
void store_mem_fail_next(struct store_mem *m);           /* the next job carried out fails; poll then calls failed */

/* For invariants.  False: no such store.  durable: what a power cut leaves; else what is applied. */
bool store_mem_meta(const struct store_mem *m, uint64_t group, bool durable, struct store_meta *out);
/* Of all applied rows: equal for equal contents.  Costs a walk.  0: no such store. */
uint64_t store_mem_digest(const struct store_mem *m, uint64_t group);
struct holes *store_mem_holes_of(const struct store_mem *m, uint64_t group, bool durable); /* borrowed */
/* The key of each record that damage has left in the segments of its change log.  True: these have holes. */
bool store_mem_each_change(const struct store_mem *m, uint64_t group, bool durable,
			   void (*visit)(void *arg, struct bytes key), void *arg);

#endif
