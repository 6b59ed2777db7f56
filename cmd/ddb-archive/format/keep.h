/*
 * keep: which slots of each partition are to stay in the archive.  `prune` writes that down before it deletes the others, so that `verify`
 * can tell what is missing from what was deleted on purpose.
 */
#ifndef ARCHIVE_KEEP_H
#define ARCHIVE_KEEP_H

#include "format/archive.h"

struct keep_range {
	uint64_t group, from, next;              /* a snapshot at slot `from`, and slots from .. next - 1; next 0: all from there on */
};

struct keep {
	struct keep_range *v;                    /* ascending, apart from each other */
	size_t n;
};

/* As of the last prune, at that time; 0: everything is kept.  0, or an exit code after saying why, as is the other. */
int keep_load(struct archive *a, uint64_t table, uint64_t time, struct keep *out);
int keep_save(struct archive *a, uint64_t table, uint64_t time, const struct keep *k);
void keep_fini(struct keep *k);
bool keep_is_pruned(struct archive *a, uint64_t table, uint64_t group, uint64_t slot);   /* false also if nobody can tell */

struct keep_backup {
	uint64_t time;                           /* what is archived was complete up to then */
	uint64_t finished;                       /* the entries up to then end the locks of that time */
};

/* The table's backups, ascending; to be freed. */
int keep_backups(struct archive *a, uint64_t table, struct keep_backup **out, size_t *n);

/* In any order; ranges that touch become one. */
void keep_add(struct keep *k, uint64_t group, uint64_t from, uint64_t next);
bool keep_any(const struct keep *k, uint64_t group);     /* is there a range of this partition? */
/* The range that has the slot, or a snapshot there; NULL: none. */
const struct keep_range *keep_of(const struct keep *k, uint64_t group, uint64_t slot);

#endif
