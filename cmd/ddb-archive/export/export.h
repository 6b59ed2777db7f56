/*
 * export: writes a table as of a given time, or its changes between two times, to a bucket in DynamoDB's format.
 * Source: Amazon DynamoDB Developer Guide, "DynamoDB table export output format".
 *
 *	PREFIX/AWSDynamoDB/ID/  _started, manifest-summary.json, manifest-files.json, a .md5 and a .checksum of
 *	                        each manifest, data/...
 *
 * Incremental exports put their data files in PREFIX/AWSDynamoDB/data.  All items come from the archive; the cluster
 * only supplies the log that is not archived yet.  Fault point: export.part.
 */
#ifndef ARCHIVE_EXPORT_EXPORT_H
#define ARCHIVE_EXPORT_EXPORT_H

#include "format/job_state.h"

#define EXPORT_KIND "export"

/*
 * Run or resume the export that the record describes.  Returns 0, or an exit code after logging why.
 *   time_only  stop after the first step, which fixes the export's time
 */
int export_run(struct job_state *r, const struct archive_options *o, bool time_only);

#endif
