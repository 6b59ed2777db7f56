/* export_data: writes the items or the changes of a table into the data files of an export. */
#ifndef ARCHIVE_EXPORT_EXPORT_DATA_H
#define ARCHIVE_EXPORT_EXPORT_DATA_H

#include "format/job_state.h"
#include "pitr/pitr.h"

struct export_data {
	const struct pitr *pitr;
	bool ion, changes, old_images;
	uint64_t from, time;                  /* from: of an incremental export */
	struct bytes key, filter, projection; /* programs of expr_eval.h; empty: none */
};

/*
 * Write the partitions from `first` on into files whose names begin with stem, and record a step for each, in order.
 * Returns 0, or an exit code after logging why.
 */
int export_data_write(const struct export_data *d, size_t first, struct job_state *r, struct repo *bucket,
                      const char *stem);

#endif
