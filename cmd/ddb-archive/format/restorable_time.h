/*
 * restorable_time: the time up to which a table's archive is complete, and the latest to which it can be restored.
 * One object holds the restorable times of all tables that are or were archived continuously, so idle tables cost no
 * requests.  It is CLUSTER/reach/TIME, and only the one with the highest name counts.  A single push
 * writes the table's own object, CLUSTER/t/TABLE/reach/TIME (push.c).
 */
#ifndef ARCHIVE_FORMAT_RESTORABLE_TIME_H
#define ARCHIVE_FORMAT_RESTORABLE_TIME_H

#include "format/latest.h"

#define RESTORABLE_TIME_KIND "reach"

struct restorable_time {
	uint64_t table, time; /* time: in microseconds since 1970 */
	bool followed;        /* the table exists and is archived continuously */
	uint64_t slots;       /* sum over its partitions of the first slot that was not archived */
};

/* The table's element of the array *v, which gets a new one if it has none. */
struct restorable_time *restorable_time_entry(struct restorable_time **v, size_t *n, uint64_t table);

/* Each other function returns 0, or an exit code after logging why. */

/* Replace the shared object. */
int restorable_time_put(struct archive *a, const struct restorable_time *r, size_t n);
/* The same, with old and time as for latest_replace. */
int restorable_time_replace(struct archive *a, const struct restorable_time *r, size_t n,
                            const struct latest_names *old, uint64_t *time);
/* Rewrite it, so that the table's time is no later than `time`. */
int restorable_time_lower(struct archive *a, uint64_t table, uint64_t time);
/* Read the newest shared object; *n = 0 if there is none.  The caller frees *out. */
int restorable_time_get(struct archive *a, struct restorable_time **out, size_t *n);
/* The table's floor, the earliest time to which it can be restored; 0: not yet published. */
int restorable_time_floor(struct archive *a, uint64_t table, uint64_t *time);
int restorable_time_of(struct archive *a, uint64_t table, uint64_t *time); /* the later of both objects; 0: none */
/* A partition's first slot that was not archived, according to the table's own object; 0: unknown. */
int restorable_time_next(struct archive *a, uint64_t table, uint64_t group, uint64_t *slot);
int restorable_time_pruned(struct archive *a, uint64_t table, uint64_t *time); /* of the last prune; 0: never */

#endif
