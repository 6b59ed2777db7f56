/*
 * watermark: up to which time the archive is complete.
 * One object says that of all tables that are or were followed, so that idle ones cost nothing: CLUSTER/reach/TIME,
 * TIME being when it was written.  Only the newest counts.  What is archived at other times has an object of its own,
 * CLUSTER/t/TABLE/reach/TIME (push.c).
 */
#ifndef ARCHIVE_FORMAT_WATERMARK_H
#define ARCHIVE_FORMAT_WATERMARK_H

#include "format/archive.h"

struct watermark {
	uint64_t table, time; /* complete up to then: microseconds since 1970 */
	bool followed;        /* the table is there, and archived all the time */
	uint64_t slots;       /* the sum of its partitions' first slots that were not archived then */
};

/* Each 0, or an exit code after saying why. */

/* *last: the time of the object that this one replaces, and then its own; 0: all others go. */
int watermark_put(struct archive *a, const struct watermark *r, size_t n, uint64_t *last);
/* The newest list; to be freed.  None: *n = 0. */
int watermark_get(struct archive *a, struct watermark **out, size_t *n);
/* since when it is complete; 0: nobody has said so yet */
int watermark_floor(struct archive *a, uint64_t table, uint64_t *time);
int watermark_of(struct archive *a, uint64_t table, uint64_t *time); /* from all objects; 0: it is not archived */
/* The first slot of a partition that was not archived, as the table's own object says; 0: nothing says. */
int watermark_next(struct archive *a, uint64_t table, uint64_t group, uint64_t *slot);
int watermark_pruned(struct archive *a, uint64_t table, uint64_t *time); /* when it last was; 0: never */

#endif
