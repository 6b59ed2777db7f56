/*
 * mutation: builds and proposes the entries that write rows: items, their rows in indexes, and system rows.
 * No other module makes such entries.  Source: cmd/ddb-node/service/index/DESIGN, Indexes.
 *
 *   mutation_begin(&c, n, g);
 *   mutation_item(&c, &(struct mutation_item){ .key = key, .old = old, .new = new });
 *   if (mutation_any(&c) && !mutation_too_large(&c))
 *           result = mutation_propose(&c, 0, &slot);
 *   mutation_fini(&c);
 *
 * All arguments are copied.  mutation_begin takes the indexes from the newest proposed state of the group, so nothing
 * else may be proposed for the group until mutation_propose.
 * Does not: read rows, evaluate conditions, check for overload (replica_room).
 */
#ifndef NODE_SERVICE_MUTATION_H
#define NODE_SERVICE_MUTATION_H

#include "data/index.h"
#include "service/service_impl.h"

struct mutation_entry {   /* one entry */
	struct buf rows;  /* ENTRY_WRITE_ROOM, then rows */
	struct buf moves; /* list of index_change */
	uint32_t nrows;
};

struct mutation {
	struct node *n;
	struct group *g;
	const struct index_set *set;
	bool over;
	bool apart;            /* set by the caller: items that do not fit into one entry may go into several */
	bool upkeep;           /* set by the caller: no item changes, so the entry does not take the wall clock */
	uint64_t commit;       /* set by the caller: the entries' commit timestamp, no later than `after`; 0: none */
	size_t expected_bytes; /* set by the caller: of all rows, to allocate once; 0: unknown */
	struct mutation_entry part;  /* under construction */
	struct mutation_entry *full; /* complete entries, to be proposed before part */
	size_t nfull;
	size_t last_moves;      /* where the changes of the last item begin in part.moves */
	uint64_t timestamp;     /* of the last entry, once proposed */
	struct buf key[2], row; /* scratch memory for an index: the keys before and after the change, the row */
};

struct mutation_item {
	struct bytes key;
	struct bytes old; /* the old image; n = 0: no item.  Only indexes need it */
	struct bytes new; /* n = 0: the item is deleted */
	/* the row's new lock (data/tx_lock.h).  Indexes then do not change: new is old, or ITEM_EMPTY */
	struct bytes lock;
	bool expired; /* the item is deleted because its time to live is over */
	/*
	 * Counts only in a global table.  NULL: a client's write, which gets a new version.  Otherwise the version that
	 * the row keeps, or brings from a peer, and mutation_propose must make the entry later.  Time 0: it has none.
	 */
	const struct item_version *version;
};

void mutation_begin(struct mutation *c, struct node *n, struct group *g);
void mutation_fini(struct mutation *c);

/* Add an item's row, its rows in local indexes, and its changes for the outbox of global indexes. */
void mutation_item(struct mutation *c, const struct mutation_item *i);
/* Add a system row, or a row of an index, as it is.  image.n = 0: the row is deleted. */
void mutation_row(struct mutation *c, struct bytes key, struct bytes image);
void mutation_sweep(struct mutation *c, struct bytes key); /* remove the tombstone that has this key */
/*
 * Add an outbox change for the global index x alone, as if item had just been written.  False: the item has no row in
 * x.
 */
bool mutation_move(struct mutation *c, const struct index *x, struct bytes key, struct bytes item);

bool mutation_any(const struct mutation *c);       /* has anything been added? */
size_t mutation_bytes(const struct mutation *c);   /* size of the entry under construction */
bool mutation_too_large(const struct mutation *c); /* an entry is too large to be proposed */
/* What the last mutation_item has added for global indexes: a list of index_change. */
struct bytes mutation_last_moves(const struct mutation *c);

/*
 * Propose the entries, each with an outbox row if global indexes change.  Their timestamps are later than `after`;
 * *slot is that of the last one.  If the result is not OK, some of several entries may be proposed all the same.  The
 * mutation cannot be used again.
 */
enum result mutation_propose(struct mutation *c, uint64_t after, uint64_t *slot);

/* Append to list, a list of index_units, the capacity that a change of an item consumes in each index of set. */
void mutation_units(const struct index_set *set, struct bytes old, struct bytes new, struct buf *list);
/* An upper bound for the size of the entry that writes an image of this size. */
size_t mutation_bytes_max(const struct index_set *set, size_t image_bytes);

#endif
