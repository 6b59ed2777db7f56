/*
 * inventory: the rows of one table, as structures.  It is a copy, so it stays the same when the manifest moves on.
 *
 * inventory_open and inventory_list read only the table's coverage and definition.  inventory_read adds the snapshots
 * and segments, of which there may be many.  Nothing here reads a data object, except the heads of segments from
 * format 1.  Those are filled in on demand, even through a const pointer, so only one thread at a time may ask for
 * them.
 * Functions that return int return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_FORMAT_INVENTORY_H
#define ARCHIVE_FORMAT_INVENTORY_H

#include "format/segment.h"
#include "manifest/coverage.h"

struct inventory_part {          /* of a snapshot */
	struct manifest_row row; /* borrowed from the inventory, like all rows here */
};

struct inventory_snapshot {
	uint64_t slot;  /* replay begins here */
	uint64_t bytes; /* of its parts */
	struct inventory_part *part;
	size_t parts;
	struct manifest_row end; /* key is NULL if the snapshot is unfinished, which happens only in format 1 */

	/* From the head of its end: */
	bool is_complete; /* the end is intact, and all parts have rows */
	bool begins;      /* it is the first, or follows a gap */
	uint64_t time, items;
};

struct inventory_group {
	uint64_t group;
	struct inventory_snapshot *snapshot; /* ascending, like all lists here */
	size_t snapshots;
	struct segment *segment;
	size_t segments;
};

struct inventory {
	uint64_t table;
	struct coverage coverage;
	char *name;              /* from the newest readable definition; "?" if there is none */
	struct buf head;         /* of that row; empty if there is none */
	struct bytes definition; /* within the head */
	bool is_outdated;        /* a newer definition is damaged, so partitions may be missing from this one */

	/* Set by inventory_read: */
	struct row_list rows;          /* all rows t/TABLE/... */
	struct inventory_group *group; /* those that have rows, and all others that the definition names */
	size_t groups;
	uint64_t objects, bytes;
	bool has_format_1; /* some object is from format 1, so rows may be missing without a trace */
	struct bytes kept; /* the head of the last row t/TABLE/pruned/TIME; empty if there is none */
};

/* A table that the archive does not have has no definition, and no rows.  Call inventory_fini in either case. */
int inventory_open(struct archive *a, uint64_t table, struct inventory *out);
/*
 * Load enough for restores to `time` and later.  The oldest snapshots, and the log before the others, may be left out.
 */
int inventory_load_since(struct archive *a, struct inventory *i, uint64_t time);
int inventory_read(struct archive *a, uint64_t table, struct inventory *out); /* open it, and load all its rows */
void inventory_fini(struct inventory *i);

/* Open all archived tables, oldest first.  Call inventory_free in either case. */
int inventory_list(struct archive *a, struct inventory **out, size_t *n);
void inventory_free(struct inventory *v, size_t n);

/*
 * Load each archived table, oldest first, or only those called names[0..n), and call `each`.  A name that was reused
 * occurs once per table.  each returns 0, or an exit code that ends the loop.  Returns DDB_EXIT_NEGATIVE, after logging
 * why, if a name matches no table.
 */
int inventory_each(struct archive *a, char *const *names, size_t n, int (*each)(void *arg, struct inventory *i),
                   void *arg);

/*
 * Like inventory_each, for work that takes many requests.  In a bucket several tables are visited at once, but only one
 * of many megabytes.  Each is read at its turn, from the manifest that is current then.  own: as in workers.h.
 */
int inventory_visit(struct archive *a, char *const *names, size_t n,
                    int (*each)(struct archive *own, void *arg, struct inventory *i), void *arg);

/* --- questions ---------------------------------------------------------------------------------------------------- */

/* The table's creation time, or its floor if a leader's clock made that earlier.  UINT64_MAX: unknown. */
uint64_t inventory_created(const struct inventory *i);
const struct inventory_group *inventory_group(const struct inventory *i, uint64_t group); /* NULL: there is none */
/* The newest complete snapshot as of `time` or earlier, or NULL. */
const struct inventory_snapshot *inventory_snapshot_at(const struct inventory_group *g, uint64_t time);

static inline struct segment_log inventory_log(struct archive *a, const struct inventory *i,
                                               const struct inventory_group *g)
{
	return (struct segment_log){ a, i->table, g->group };
}

/* segment_load_head for the segments from index `begin` to before `end`, concurrently. */
int inventory_load_heads(struct archive *a, const struct inventory_group *g, size_t begin, size_t end);
/* The index of the first segment from `begin` on that is known to begin after `time`; g->segments if there is none. */
int inventory_find_later(struct archive *a, const struct inventory_group *g, size_t begin, uint64_t time, size_t *out);
/*
 * By how many slots the logs end earlier than the table's coverage says.  That is the only sign that the last segments
 * of an archive of format 1 are lost.  It does not tell of which partition.
 */
int inventory_missing_slots(struct archive *a, const struct inventory *i, uint64_t *missing);

#endif
