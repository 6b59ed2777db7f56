/*
 * inventory: lists the objects that the archive has of a table.  Most of it comes from names and sizes; the times of
 * snapshots and segments are read on demand.
 * Functions that return int return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_FORMAT_INVENTORY_H
#define ARCHIVE_FORMAT_INVENTORY_H

#include "format/segment.h"

struct inventory_part { /* of a snapshot */
	uint64_t number, bytes;
};

struct inventory_snapshot {
	uint64_t slot, bytes; /* bytes: of its parts */
	struct inventory_part *part;
	size_t parts;
	bool whole; /* its end object exists */
	/* From the end object, set by inventory_times: */
	/* read: the end is intact and all parts exist.  begins: the snapshot is the first, or follows a gap. */
	bool read, begins;
	uint64_t time, items, previous; /* previous: slot of the previous snapshot; 0: none */
};

struct inventory_group {
	uint64_t group;
	struct inventory_snapshot *snapshot; /* ascending, like all lists here */
	size_t snapshots;
	struct segment *segment;
	size_t segments, superseded; /* the superseded segments follow the others in the array */
};

struct inventory {
	uint64_t table;
	char *name;              /* from the newest readable definition; "?" if there is none */
	struct bytes definition; /* that definition; owned; empty if there is none */
	uint64_t *version;       /* of its definitions */
	size_t versions;
	uint64_t floor, restorable_time; /* the restorable window; 0: none.  inventory_each sets restorable_time */
	uint64_t own_restorable_time;    /* from the table's own object; 0: there is none */
	uint64_t slots;                  /* as in struct restorable_time, set by inventory_each; 0: unknown */
	uint64_t pruned;                 /* time of the last prune; 0: never */
	struct inventory_group *group;
	size_t groups;
	uint64_t objects, bytes;
	uint64_t fingerprint; /* a hash of the names, sizes and tags of its definitions, snapshots and segments */
	char **unknown;       /* names that do not belong in an archive */
	size_t unknowns;
	bool partial; /* private: only the first objects are listed */
};

/* The ids of all archived tables, ascending.  The caller frees *table. */
int inventory_tables(struct archive *a, uint64_t **table, size_t *n);
int inventory_read(struct archive *a, uint64_t table, struct inventory *out);
void inventory_fini(struct inventory *i);

int inventory_times(struct archive *a, struct inventory *i);
/* The table's creation time, or its floor if a leader's clock made that earlier.  UINT64_MAX: unknown. */
uint64_t inventory_created(const struct inventory *i);
const struct inventory_group *inventory_group(const struct inventory *i, uint64_t group); /* NULL: it has no objects */

/* The newest intact snapshot as of `time` or earlier, or NULL.  Call inventory_times first. */
const struct inventory_snapshot *inventory_snapshot_at(const struct inventory_group *g, uint64_t time);

struct inventory_times { /* from the head of a segment */
	uint64_t last, first_time, last_time;
	uint64_t number;   /* see chain.h; 0: written by an earlier version */
	struct segment of; /* the segment itself, or a merged one that has replaced it since the listing */
};

int inventory_segment_times(struct archive *a, const struct inventory *i, const struct inventory_group *g,
                            size_t segment, struct inventory_times *out);
/* Find the first segment from index `begin` on whose first entry is later than `time`; g->segments if there is none. */
int inventory_segment_after(struct archive *a, const struct inventory *i, const struct inventory_group *g, size_t begin,
                            uint64_t time, size_t *out);

/*
 * Call each for every archived table, oldest first, or only for those called names[0..n).  A name that was reused
 * occurs once per table.  each returns 0, or an exit code that ends the loop.  Returns DDB_EXIT_NEGATIVE, after logging
 * why, if a name matches no table.
 */
int inventory_each(struct archive *a, char *const *names, size_t n, int (*each)(void *arg, struct inventory *i),
                   void *arg);

struct inventory_visitor {
	/* Leave the table out?  i has no name or definition yet.  NULL: never. */
	bool (*skips)(void *arg, const struct inventory *i);
	int (*each)(struct archive *own, void *arg, struct inventory *i); /* own: as in workers.h */
	void *arg;
};

/*
 * Like inventory_each, for work that takes many requests.  In a bucket several tables are visited at once, but only one
 * of many megabytes.  Each is listed again at its turn.  A small table that is skipped costs no request of its own.
 */
int inventory_visit(struct archive *a, char *const *names, size_t n, const struct inventory_visitor *v);

static inline struct segment_log inventory_log(struct archive *a, const struct inventory *i,
                                               const struct inventory_group *g)
{
	return (struct segment_log){ a, i->table, g->group };
}

/* The index of the first segment that begins at this slot or later, or is merged and has it; g->segments: none. */
size_t inventory_segment_at(const struct inventory_group *g, uint64_t slot);

/* Names of objects; the caller frees them. */
char *inventory_part_name(const struct archive *a, uint64_t table, uint64_t group, uint64_t slot, uint64_t number);
char *inventory_end_name(const struct archive *a, uint64_t table, uint64_t group, uint64_t slot);

/*
 * Have the parts the size that the snapshot's end has noted?  A part may have been encrypted since.  Or it is plain,
 * because a process without the key was first to write it.
 */
bool inventory_has_bytes(const struct inventory_snapshot *s, uint64_t noted);

#endif
