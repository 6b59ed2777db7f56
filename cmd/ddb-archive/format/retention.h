/*
 * retention: which slots of each partition are to stay in the archive.  `prune` writes that down before it deletes the
 * others, so that `verify` can tell what is missing from what was deleted on purpose.
 */
#ifndef ARCHIVE_FORMAT_RETENTION_H
#define ARCHIVE_FORMAT_RETENTION_H

#include "format/archive.h"

struct retention_range {
	/* a snapshot at slot `from`, and slots from .. next - 1; next 0: all from there on */
	uint64_t group, from, next;
};

struct retention {
	struct retention_range *v; /* ascending, apart from each other */
	size_t n;
};

/* As of the last prune, at that time; 0: everything is kept.  0, or an exit code after saying why, as is the other. */
int retention_load(struct archive *a, uint64_t table, uint64_t time, struct retention *out);
int retention_save(struct archive *a, uint64_t table, uint64_t time, const struct retention *k);
void retention_fini(struct retention *k);
/* false also if nobody can tell */
bool retention_is_pruned(struct archive *a, uint64_t table, uint64_t group, uint64_t slot);

struct retention_backup {
	uint64_t time;     /* what is archived was complete up to then */
	uint64_t finished; /* the entries up to then end the locks of that time */
};

/* The table's backups, ascending; to be freed. */
int retention_backups(struct archive *a, uint64_t table, struct retention_backup **out, size_t *n);

/* In any order; ranges that touch become one. */
void retention_add(struct retention *k, uint64_t group, uint64_t from, uint64_t next);
bool retention_any(const struct retention *k, uint64_t group); /* is there a range of this partition? */
/* The range that has the slot, or a snapshot there; NULL: none. */
const struct retention_range *retention_of(const struct retention *k, uint64_t group, uint64_t slot);

#endif
