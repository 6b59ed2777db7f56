/*
 * lost_range: records (job_state.h) of the time ranges to which a partition cannot be restored, because an object was
 * damaged or missing.
 */
#ifndef ARCHIVE_FORMAT_LOST_RANGE_H
#define ARCHIVE_FORMAT_LOST_RANGE_H

#include "format/archive.h"

struct lost_range {
	uint64_t table, group;
	uint64_t from, to; /* the times between these are lost */
	struct bytes why;
};

/* Each function returns 0, or an exit code after logging why. */

/* Store the record, and report the loss in the log and as an event of the cluster. */
int lost_range_record(struct archive *a, struct bytes table_name, const struct lost_range *l);
/* Call each for the lost ranges of all tables, oldest first.  each returns 0, or an exit code that ends the loop. */
int lost_range_each(struct archive *a, int (*each)(void *arg, const struct lost_range *l), void *arg);

#endif
