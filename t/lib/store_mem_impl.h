/* store_mem_impl: what the files of store_mem share: store_mem carries out jobs and crashes, store_mem_read reads. */
#ifndef LIB_STORE_MEM_IMPL_H
#define LIB_STORE_MEM_IMPL_H

#include "store_mem.h"

#include <sys/queue.h>

#include "data/by_id.h"
#include "dice.h"
#include "rowtree.h"

struct job;

struct job_list {
	struct job *first, **end;
	size_t n;
};

struct state {
	struct rowtree *root;
	struct store_meta meta;
	uint64_t number;                         /* of the transaction that made it, among those of all groups */
	struct holes *holes;
	struct holes *inherited;                 /* those that came with a snapshot: there `root` has only the remains, too */
	struct rowtree *remains;                 /* with holes: what damage has left.  `root` stays whole, to judge the mends */
};

struct group {
	uint64_t group;
	/* The disk: states[0] is checkpointed, the last is applied.  n = 0: no store. */
	struct state *states;
	unsigned n, cap;
	struct rowtree *deleted;                 /* the keys deleted since the last checkpoint: tombstones, unless they have a row again */
	struct state install;
	struct holes *install_holes;             /* for the next INSTALL_END that is submitted */
	bool installing;
	bool wanted;                             /* a checkpoint waits for snapshots to close */
	unsigned since;                          /* transactions since the last one */
	unsigned snapshots;
	/* The loop's view: as in store_sqlite, it changes by reports, but for a drop. */
	bool there;
	bool damaged;                            /* until an installation or a drop */
	struct rowtree *former;                  /* rows that were replaced or deleted; damage may bring them back */
	bool behind;                             /* an installation was carried out and not reported: readers see `before` */
	struct state before;
	struct store_meta reported;
	uint32_t life;
	uint32_t working_life;                   /* of the job that was carried out last: a drop may be waiting behind it */
	/* It came of a split, and a power cut that takes the split from the parent's store takes this one, too. */
	struct group *parent;
	uint64_t birth;
	TAILQ_ENTRY(group) wants;
	UT_hash_handle hh;
};

struct store_mem {
	struct group *groups;
	struct job_list queue, done;
	TAILQ_HEAD(, group) wanted;
	uint64_t queued, install_bytes, transactions;
	unsigned cursors, snapshots, checkpoint_every;
	bool fail_next, dead;
	struct store_events events;
	void (*failed)(void *arg);
	void *failed_arg;
	struct store_attempt *attempt;           /* NULL: reads do not miss */
	unsigned miss_permille;
	struct dice dice;
	TAILQ_HEAD(, store_wait) waits;
	struct pin *pins;
	struct store_mem_reads reads;
};

struct group *store_mem_find(const struct store_mem *m, uint64_t group);         /* NULL: it was never named */
struct group **store_mem_sorted(const struct store_mem *m, size_t *n);           /* all, in the order of their ids; to be freed */

static inline struct state *store_mem_last(struct group *g)
{
	return &g->states[g->n - 1];
}

struct state store_mem_hold(const struct state *s);                              /* a copy with references of its own */
void store_mem_push(struct store_mem *m, struct group *g);                       /* adds a copy of the last state */
bool store_mem_settle(struct store_mem *m, struct group *g);                     /* makes it durable.  False: it has a job under way */

/* store_mem_holes.c */
void store_mem_holes_split(struct state *parent, struct state *child, struct bytes at); /* child may be NULL */
void store_mem_holes_mend(void *ctx, struct store_batch *b, struct hole range);

/* store_mem_miss.c.  True: the read misses.  rest: the rows that the cursor has yet to return. */
bool store_mem_miss_get(struct store_mem *m, uint64_t group, struct bytes key);
bool store_mem_miss_next(struct store_mem *m, uint64_t group, const struct rowtree_walk *rest);
void store_mem_miss_block(struct store_mem *m, uint64_t group); /* a read has met a hole */
void store_mem_miss_unblock(struct store_mem *m);
void store_mem_miss_attempt(void *ctx, struct store_attempt *a);
void store_mem_miss_await(struct store_wait *w, void (*ready)(void *arg), void *arg);
void store_mem_miss_release(struct store_wait *w);
void store_mem_miss_crash(struct store_mem *m);

/* The members of struct store_ops that read. */
extern const struct store_ops store_mem_readers;

#endif
