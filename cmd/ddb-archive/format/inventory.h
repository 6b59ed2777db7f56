/*
 * inventory: what objects the archive has of a table.  Names and sizes tell most of it; only inventory_times reads
 * objects.
 */
#ifndef ARCHIVE_FORMAT_INVENTORY_H
#define ARCHIVE_FORMAT_INVENTORY_H

#include "format/archive.h"

struct inventory_part { /* of a snapshot */
	uint64_t number, bytes;
};

struct inventory_snapshot {
	uint64_t slot, bytes; /* bytes: of its parts */
	struct inventory_part *part;
	size_t parts;
	bool whole; /* it has its `end` */
	/* of its end, by inventory_times: */
	/* read: the end is sound, and all parts are there; begins: there is a gap before it, or nothing */
	bool read, begins;
	uint64_t time, items, previous; /* previous: slot of the snapshot before this one; 0: none */
};

struct inventory_segment {
	uint64_t first, bytes;
};

struct inventory_group {
	uint64_t group;
	struct inventory_snapshot *snapshot; /* ascending, as all lists here */
	size_t snapshots;
	struct inventory_segment *segment;
	size_t segments;
};

struct inventory {
	uint64_t table;
	char *name;              /* of the table, by its newest definition; "?" if that cannot be read */
	struct bytes definition; /* the same; owned; empty if it cannot be read */
	uint64_t *version;       /* of its definitions */
	size_t versions;
	uint64_t floor, watermark; /* it can be restored to times between them; 0: to none.  reach: by inventory_each */
	uint64_t own_watermark;    /* what the table's own object says of reach; 0: there is none */
	uint64_t slots;            /* of reach.h; 0: unknown.  By inventory_each */
	uint64_t pruned;           /* when it last was; 0: never */
	struct inventory_group *group;
	size_t groups;
	uint64_t objects, bytes;
	char **unknown; /* names that mean nothing */
	size_t unknowns;
};

/*
 * The ids of all tables that the archive has, ascending; to be freed.  0, or an exit code after saying why, as all
 * here.
 */
int inventory_tables(struct archive *a, uint64_t **table, size_t *n);
int inventory_read(struct archive *a, uint64_t table, struct inventory *out);
void inventory_fini(struct inventory *i);

int inventory_times(struct archive *a, struct inventory *i);
/*
 * When the table was made, or its floor if that is earlier, as the clock of a leader may be.  UINT64_MAX: nothing says.
 */
uint64_t inventory_created(const struct inventory *i);
const struct inventory_group *inventory_group(const struct inventory *i, uint64_t group); /* NULL: nothing is there */

/* The newest sound snapshot as of `time` or earlier, after inventory_times; NULL: there is none. */
const struct inventory_snapshot *inventory_snapshot_at(const struct inventory_group *g, uint64_t time);

struct inventory_times { /* what the head of a segment says */
	uint64_t last, first_time, last_time;
	uint64_t number; /* chain.h; 0: an earlier version wrote it */
};

int inventory_segment_times(struct archive *a, const struct inventory *i, const struct inventory_group *g,
                            size_t segment, struct inventory_times *out);
/* The first segment from `begin` on whose first entry is later than `time`; g->segments: there is none. */
int inventory_segment_after(struct archive *a, const struct inventory *i, const struct inventory_group *g, size_t begin,
                            uint64_t time, size_t *out);

/*
 * Each table that the archive has, oldest first, or those with the names[0..n); a table that was created again is there
 * twice. each returns 0, or an exit code that ends this.  DDB_EXIT_NEGATIVE, after saying so: there is none of a name.
 */
int inventory_each(struct archive *a, char *const *names, size_t n, int (*each)(void *arg, struct inventory *i),
                   void *arg);

/* Names of objects; the caller frees them. */
char *inventory_segment_name(const struct archive *a, uint64_t table, uint64_t group, uint64_t first);
char *inventory_part_name(const struct archive *a, uint64_t table, uint64_t group, uint64_t slot, uint64_t number);
char *inventory_end_name(const struct archive *a, uint64_t table, uint64_t group, uint64_t slot);

#endif
