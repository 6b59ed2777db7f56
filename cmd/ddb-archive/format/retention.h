/*
 * retention: the slot ranges of each partition that stay in the archive.  prune stores them before it deletes the rest,
 * so that verify can tell lost objects from pruned ones.
 * Functions that return int return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_FORMAT_RETENTION_H
#define ARCHIVE_FORMAT_RETENTION_H

#include "format/records.h"
#include "format/segment.h"

struct retention_range {
	/* The snapshot at `from`, and the slots from .. next - 1.  next = 0: the range has no end. */
	uint64_t group, from, next;
};

struct retention {
	struct retention_range *v; /* ascending and disjoint */
	size_t n;
};

/* time: of the prune, which names the object. */
int retention_load(struct archive *a, uint64_t table, uint64_t time, struct retention *out);
int retention_save(struct archive *a, uint64_t table, uint64_t time, const struct retention *k);
void retention_fini(struct retention *k);
/* Has prune deleted this slot?  Returns 0, or an exit code after logging why. */
int retention_is_pruned(struct archive *a, uint64_t table, uint64_t group, uint64_t slot, bool *pruned);

struct retention_backup {
	uint64_t time;     /* the archive is complete up to this time */
	uint64_t finished; /* the entries up to this time release the locks held at `time` */
};

/*
 * The table's finished backups among all of backup_list, ascending.  It fails if a record cannot be read, which may be
 * one of them.  The caller frees *out.
 */
int retention_backups(const struct records *all, uint64_t table, struct retention_backup **out, size_t *n);

/* Ranges may be added in any order.  Overlapping and adjacent ones are merged. */
void retention_add(struct retention *k, uint64_t group, uint64_t from, uint64_t next);
bool retention_any(const struct retention *k, uint64_t group); /* does the partition have a range? */
/* The range that contains the slot, or the snapshot at that slot; NULL: none. */
const struct retention_range *retention_of(const struct retention *k, uint64_t group, uint64_t slot);
/* The last range that has a slot which the segment is known to have; NULL: none. */
const struct retention_range *retention_of_segment(const struct retention *k, uint64_t group, const struct segment *s);

#endif
