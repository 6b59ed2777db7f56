/*
 * store: what the storage replicas of a node hold: for each group an ordered map of key -> row, and the last slot
 * applied.
 * Source: DESIGN, D6 and D13.  This interface has two implementations: the LSM tree (disk/lsm/lsm.h) and the
 * simulator's (t/lib/store_mem.c).
 *
 * A row is an item header (item_head_put) and a binary item.  Calls come from the loop; what is submitted is carried
 * out in order, in the background, and reported on the loop by store_events.  A read that meets damage misses, so no
 * caller sees a wrong "absent".  Any other I/O error ends the process: the implementation's `failed` callback is called
 * on the loop and does not return.
 *
 * A power cut may lose the newest batches of a group and of its change log (change_log_id.h).  If a batch of the group
 * survives, so does every batch of its change log that was submitted earlier.
 */
#ifndef NODE_STORE_STORE_H
#define NODE_STORE_STORE_H

#include "base/bytes.h"
#include "proto/entry.h"
#include "store/holes.h"

#define STORE_LOCALS_MAX 5 /* local indexes of a table: INDEX_LOCAL_MAX */

/* The preferred size of a batch, not a limit. */
#define STORE_BATCH_ROWS 2000
#define STORE_BATCH_BYTES (2u << 20)

#define STORE_STEP_TOMBSTONES 16 /* store_ops.step comes back with one tombstone of so many */
#define STORE_STEP_BYTES 512     /* passing them costs about as much as copying so many bytes of rows */

struct store_was {      /* the row that a new row replaces */
	bool known;     /* false: not looked up yet */
	bool item;      /* it counts as an item (store_row_worth) */
	uint32_t bytes; /* its size */
};

struct store_row {
	struct bytes key;
	struct bytes row; /* n = 0: the row is deleted */
	/* as of after all earlier batches.  If it is not known, the store looks it up */
	struct store_was was;
};

struct store_local {    /* rows of a local index */
	uint32_t index; /* its id; 0: none */
	uint64_t rows, bytes;
};

/* The state of a group's store.  It changes atomically with the rows. */
struct store_meta {
	uint64_t applied;       /* slot; 0 = empty */
	uint64_t clock;         /* the timestamp of the entry at that slot */
	uint64_t deleted_clock; /* the highest timestamp of a delete, whether it left a tombstone or not */
	struct entry_hash hash; /* after that slot */
	uint64_t rows, bytes;   /* of items (store_row_worth); these and `local` are for DescribeTable */
	struct store_local local[STORE_LOCALS_MAX];
	bool estimated;        /* the counts are estimates, from a split until the store has counted */
	uint32_t config_bytes; /* the governing configuration as an encoded CONFIG entry, and its slot */
	uint64_t config_slot;
	uint8_t config[256];
	bool damaged; /* only from scan_all: there was a store, and its rows are lost.  All else is 0 */
};

struct store_batch {
	uint64_t group;
	struct store_meta meta; /* the new meta; the store computes the counts of rows itself */
	struct store_row *rows; /* sorted by key, each key once */
	size_t n;
	/*
	 * If n > 0, the batch also splits the group at this key.  The rows from the key on go to `child`, with copies
	 * of the system rows INDEXES, HORIZON, SOURCE and PARENT.  child = 0: this node has no replica of the
	 * child, and the rows are dropped.
	 */
	struct bytes split;
	uint64_t child;
	struct store_meta child_meta;
	bool urgent;       /* clients wait for it */
	struct buf memory; /* what rows point into; the store frees it, rows and the batch */
};

struct store_cursor; /* over one group, in key order; sees a consistent state until closed */

/*
 * The loop never waits for the disk.  It reads within an attempt (store_ops.attempt).  A read that needs something
 * from the disk misses: it returns nothing, and the store fetches that in the background.  The caller gives up what it
 * has done in the attempt, and tries again when the wait is over.  It may go on reading after a miss, so that several
 * fetches overlap.
 *
 * What was fetched for a wait stays in memory until the wait is released, however little memory there is.  So a reader
 * that passes the same wait to each of its attempts gets through.  One that keeps its progress, like a snapshot, passes
 * none, and releases the previous wait after the attempt.  Callers must bound the number of their waits.
 *
 * A read also misses if it meets damage, or a hole that damage has left.  That wait ends when the store has changed, or
 * after about a second, and the next attempt may miss again.
 */
struct store_wait;

struct store_attempt {
	uint64_t table;          /* tables take turns at the disk */
	bool background;         /* no client waits: the fetches go last, and the cache does not keep what they bring */
	bool missed;             /* out */
	uint64_t damaged;        /* out: the group in which a read has met damage or a hole; 0: none has */
	struct store_wait *wait; /* in: of an earlier attempt, or NULL.  A miss creates it if needed */
};

struct store_ops {
	/* Existing stores, at start: calls each(arg, group, meta) once a store.  -1 on failure. */
	int (*scan_all)(void *ctx, void (*each)(void *arg, uint64_t group, const struct store_meta *meta), void *arg);
	int (*meta)(void *ctx, uint64_t group, struct store_meta *out); /* 1 there, 0 no such store (empty meta) */

	/*
	 * From now on get, next and locks belong to this attempt, and may miss.  NULL: they wait for the disk, as is
	 * right for a node that does not serve yet, and for tools.
	 */
	void (*attempt)(void *ctx, struct store_attempt *a);
	/*
	 * After a miss: calls ready once, when all that w has missed is there.  The call comes from the loop, like
	 * store_events, outside any attempt and never from within await.
	 */
	void (*await)(struct store_wait *w, void (*ready)(void *arg), void *arg);
	void (*release)(struct store_wait *w); /* accepts NULL.  ready is not called any more */

	/* The committed rows, as applied so far: at least all that `applied` reported. */
	/* 1 found (appended to row), 0 absent, -1 missed */
	int (*get)(void *ctx, uint64_t group, struct bytes key, struct buf *row);
	/*
	 * A cursor from the first key >= from (reverse: the last key <= from); from.n = 0: all keys.  `until` is a
	 * hint: the cursor may omit the rows from it on (reverse: those before it).  until.n = 0: no hint.
	 */
	struct store_cursor *(*seek)(void *ctx, uint64_t group, struct bytes from, struct bytes until, bool reverse);
	/*
	 * key and row are valid until the next call.  False: the end, or a miss.  After a miss the cursor is where it
	 * was, and a later attempt may go on with it.  Seeking never misses; the first call of next does it instead.
	 */
	bool (*next)(struct store_cursor *c, struct bytes *key, struct bytes *row);
	/*
	 * next passes any number of tombstones, which deletes have left.  step is the same, but it also comes back with
	 * some of them: row.n = 0, and key is how far the cursor has got.  A caller that counts these as rows does
	 * bounded work.  Replicas differ in the tombstones that they have.
	 */
	bool (*step)(struct store_cursor *c, struct bytes *key, struct bytes *row);
	void (*close)(struct store_cursor *c);
	/*
	 * Calls each(arg, key, row) for every applied row that has a lock, in key order.  It does not scan the runs.
	 * If it misses, it has left out some.  In holes it goes by what remains.  False: it has met damage.
	 */
	bool (*locks)(void *ctx, uint64_t group, void (*each)(void *arg, struct bytes key, struct bytes row),
	              void *arg);

	void (*apply)(void *ctx, struct store_batch *b); /* takes ownership; creates the store if needed */
	/*
	 * Requests a checkpoint: soon, all that is applied survives a power cut, and `checkpointed` is reported.  The
	 * store also makes and reports checkpoints on its own.  For a group without a store it reports slot 0.
	 */
	void (*checkpoint)(void *ctx, uint64_t group);

	/*
	 * A cursor that holds one consistent state, with its meta, until it is closed.  The caller must bound that
	 * time, because the store cannot free the state's disk space meanwhile.  The cursor outlives an installation
	 * and a drop of its group.  NULL: no such store.
	 */
	struct store_cursor *(*snapshot)(void *ctx, uint64_t group, struct store_meta *meta);
	/*
	 * Another cursor over the state that a snapshot holds, from the first key >= from; to be closed before the
	 * snapshot.  Damage and holes end it without a miss.
	 */
	struct store_cursor *(*look)(struct store_cursor *snapshot, struct bytes from);
	bool (*damaged)(const struct store_cursor *c); /* any cursor: damage or a hole has ended it, for good */

	/* The group's holes, valid until the store changes.  They outlast a restart, and a split divides them. */
	const struct holes *(*holes)(void *ctx, uint64_t group);
	/*
	 * As snapshot, over a range, whose end is a hint.  It reads on in holes, where rows may be missing, outdated or
	 * deleted ones.
	 */
	struct store_cursor *(*remains)(void *ctx, uint64_t group, struct hole range, struct store_meta *meta);
	/*
	 * At once writes the rows of b, which make the range right as of the applied slot, and closes its holes.  Takes
	 * ownership, and ignores meta.  No batch of the group may be under way, except for a change log.
	 */
	void (*mend)(void *ctx, struct store_batch *b, struct hole range);

	/*
	 * Installs a snapshot.  It is built aside, and replaces the group's rows durably at install_end, which reports
	 * `installed`.
	 */
	void (*install_begin)(void *ctx, uint64_t group); /* aborts one that is under way */
	/* takes ownership; keys ascend over all batches; meta is ignored */
	void (*install_rows)(void *ctx, struct store_batch *b);
	uint64_t (*install_backlog)(void *ctx); /* the bytes of such batches, and of mends, that wait to be written */
	/*
	 * Before install_end: the new rows have these holes, from the moment at which they replace the old ones.  If
	 * the old rows are intact in a part of them, the store retains all old rows under the group's next retained_id,
	 * with their meta and their own holes.  No batch of the group may then be under way at install_end.  meta,
	 * holes and remains accept such an id, and scan_all leaves it out.  The store drops it once the group is
	 * durably without holes.
	 */
	void (*install_holes)(void *ctx, uint64_t group, const struct holes *holes);
	void (*install_end)(void *ctx, uint64_t group, const struct store_meta *meta);
	void (*install_abort)(void *ctx, uint64_t group);
	/* Remove the store, its files and its installation.  Readers see none from now on. */
	void (*drop)(void *ctx, uint64_t group);
	/*
	 * Remove all rows but the system rows, at once; the slot stays.  No batch or installation of the group may be
	 * under way.  A power cut may bring all of them back.  The simulator deletes no tables, and its store lacks
	 * this.
	 */
	void (*empty)(void *ctx, uint64_t group);
};

/* Implemented by the node core; called on the loop. */
struct store_events {
	void *arg;
	void (*applied)(void *arg, uint64_t group, const struct store_meta *meta); /* readers see it from now on */
	void (*checkpointed)(void *arg, uint64_t group, uint64_t slot);            /* survives a power cut up to slot */
	void (*installed)(void *arg, uint64_t group, const struct store_meta *meta); /* durable */
	void (*progress)(void *arg, uint64_t queued_bytes);                          /* for flow control; may be NULL */
	void (*holed)(void *arg, uint64_t group); /* it has lost rows just now, perhaps within a hole that it had */
};

struct store {
	const struct store_ops *ops;
	void *ctx;
};

uint32_t store_retained(const struct store *s, uint64_t group); /* how many of its retained_ids are in use */

/* b->memory has each key and its row, one after the other, and no longer grows.  Points the rows into it. */
void store_batch_point(struct store_batch *b);

/* Append what a store keeps for a row of the entry e: an item, or the tombstone of a global table. */
void store_row_put(struct buf *out, uint64_t slot, const struct entry *e, const struct entry_row *row);

/*
 * What a row adds to store_meta: one item, or one row of a local index, and its size as the API counts it (if it is
 * malformed, its length).  System rows, tombstones, rows that only lock a missing item, and row.n = 0 add nothing.
 */
struct store_worth {
	uint64_t rows, bytes;
	uint32_t local; /* id of the local index that they are of; 0: of items */
	bool locked;
};
struct store_worth store_row_worth(struct bytes key, struct bytes row);
struct store_was store_row_was(struct bytes key, struct bytes row); /* the same, of a row that another one replaces */
/* Add the new row of a key to m, and subtract the old one.  Both have the same `local`. */
void store_count(struct store_meta *m, const struct store_worth *come, const struct store_worth *gone);
void store_count_row(struct store_meta *m, const struct store_row *row); /* what it replaces is known */
void store_counted(struct store_meta *m, const struct store_meta *by);   /* copy the counts of `by` to m */

#endif
