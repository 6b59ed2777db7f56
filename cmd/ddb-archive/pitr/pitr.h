/*
 * pitr: the items of a table as they were at some time, from its archive.
 * Does not: ask the cluster for anything.
 */
#ifndef ARCHIVE_PITR_PITR_H
#define ARCHIVE_PITR_PITR_H

#include "data/table.h"
#include "format/archive.h"
#include "pitr/last_version.h"

struct pitr {
	struct table table;       /* as it was defined then */
	uint64_t *group;          /* its partitions, as of the newest definition */
	struct bytes *low, *high; /* their keys */
	size_t groups;
	struct tx_outcome *committed; /* transactions, as of the time that was last asked for */
	bool alone; /* set by the caller: items as the partition had them, also where a transaction was half done */
	uint64_t watermark; /* the archive is complete up to then: microseconds since 1970, as all times are */
};

/*
 * Find a table by its name.  If several had it one after the other, the last one counts.
 * 0, or an exit code after saying why; DDB_EXIT_NEGATIVE, without a message: the archive has none of this name.
 */
int pitr_find(struct archive *a, const char *name, struct pitr *out);
int pitr_table(struct archive *a, uint64_t table, struct pitr *out); /* the same by its id */
/*
 * The same table as an earlier version of its definition has it, for whoever goes on partition by partition: they may
 * have been split since.
 */
int pitr_version(struct archive *a, uint64_t version, struct pitr *p); /* 0: as it is */
void pitr_fini(struct pitr *p);

/* The first time as of which all partitions can be had.  DDB_EXIT_WINDOW, without a message: there is none yet. */
int pitr_earliest(struct archive *a, const struct pitr *p, uint64_t *time);

/*
 * Every item of a partition as of `time`, once, in no order; all of a transaction or nothing of it.  each returns 0, or
 * an exit code that ends this.  DDB_EXIT_WINDOW: the archive does not have that time.
 */
int pitr_items(struct archive *a, const struct pitr *p, size_t group, uint64_t time,
               int (*each)(void *arg, struct bytes item), void *arg);
/*
 * Note in `out` when each key of a partition was last written, if that was after `from`, up to `until`.  Others may be
 * noted, too.  DDB_EXIT_WINDOW: the archive has a gap there.
 */
int pitr_changed(struct archive *a, const struct pitr *p, size_t group, uint64_t from, uint64_t until,
                 struct last_version *out);

#endif
