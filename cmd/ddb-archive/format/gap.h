/*
 * gap: the gaps in the restorable times of tables with point-in-time recovery.
 * After a gap or damage a table's floor moves to the next snapshot.  A record keeps the period that was restorable
 * until then.  It is the object CLUSTER/gap/TABLE-FLOOR-FROM, whose name says all, so one listing reads all records.
 * Times are microseconds since 1970.  Functions that return int return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_FORMAT_GAP_H
#define ARCHIVE_FORMAT_GAP_H

#include "data/table.h"
#include "format/archive.h"

#define GAP_ALL_TABLES 0

struct gap {
	uint64_t table;
	uint64_t floor, from; /* these two times and those between are restorable; none is if they are equal */
	bool acknowledged;    /* by an operator */
};

bool gap_parse(const char *name, struct gap *out); /* the last part of an object's name; false: it is no record */
/* Since when has the table had point-in-time recovery?  UINT64_MAX: it has none. */
uint64_t gap_matters_since(const struct table *t);

int gap_put(struct archive *a, const struct gap *g);
int gap_delete(struct archive *a, const struct gap *g);
/*
 * The gaps of a table, oldest first.  The records of several partitions with the same floor are one gap, which begins
 * with the earliest.  The caller frees *out.
 */
int gap_list(struct archive *a, uint64_t table, struct gap **out, size_t *n);
/* The floor of the period before a gap that contains `time`; 0: no such period does. */
int gap_floor_at(struct archive *a, uint64_t table, uint64_t time, uint64_t *floor);
/* The times before `floor` are about to be pruned: shorten or delete the periods. */
int gap_trim(struct archive *a, uint64_t table, uint64_t floor);

#endif
