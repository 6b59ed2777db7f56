/*
 * export: writes a table as it was at some time, or what has changed between two times, to a bucket, in the files that
 * DynamoDB writes.
 * Source: Amazon DynamoDB Developer Guide, "DynamoDB table export output format".
 *
 *	PREFIX/AWSDynamoDB/ID/_started, manifest-summary.json, manifest-files.json, a .md5 and a .checksum of each,
 *      data/...
 * The data files of incremental exports are in PREFIX/AWSDynamoDB/data.
 * All comes from the archive; the cluster is asked for nothing but the log that is not archived yet.
 * Fault point: export.part.
 */
#ifndef ARCHIVE_EXPORT_EXPORT_H
#define ARCHIVE_EXPORT_EXPORT_H

#include "format/job_state.h"

#define EXPORT_KIND "export"

/* Do what the record asks for, or the rest of it.  0, or an exit code after saying why. */
int export_run(struct job_state *r, const struct archive_options *o);

#endif
