/*
 * loss: records (record.h) of the times to which a partition cannot be restored, because an object was damaged or
 * missing.
 */
#ifndef ARCHIVE_FORMAT_LOSS_H
#define ARCHIVE_FORMAT_LOSS_H

#include "format/archive.h"

struct loss {
	uint64_t table, group;
	uint64_t from, to; /* the times between these are lost */
	struct bytes why;
};

/* Each 0, or an exit code after saying why. */

/* Write it down, and tell it to the log and to the cluster's events. */
int loss_note(struct archive *a, struct bytes table_name, const struct loss *l);
/* Those of a table, oldest first.  each returns 0, or an exit code that ends this. */
int loss_each(struct archive *a, uint64_t table, int (*each)(void *arg, const struct loss *l), void *arg);

#endif
