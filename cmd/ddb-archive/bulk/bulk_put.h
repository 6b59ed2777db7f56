/*
 * bulk_put: the job of StartBulkPutItems, which writes the records of files in a bucket to a live table.
 * Source: cmd/ddb-archive/bulk/DESIGN, Bulk puts.
 * Fault point: bulk.step, between a report's files and the step that counts them.
 */
#ifndef ARCHIVE_BULK_BULK_PUT_H
#define ARCHIVE_BULK_BULK_PUT_H

#include "format/job_state.h"

#define BULK_PUT_FILES_MAX 50000
#define BULK_PUT_FILE_GB_MAX 5
#define BULK_PUT_GB_MAX 100
#define BULK_PUT_ACCELERATED_GB_MAX 1024

/* Run or resume the job.  Returns 0, also if records were refused, or an exit code after logging why. */
int bulk_put_run(struct job_state *r, const struct archive_options *o);

#endif
