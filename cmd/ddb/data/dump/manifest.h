/*
 * manifest: the data files of a table's export to S3, where that is a local directory:
 *
 *	AWSDynamoDB/ID/_started, manifest-summary.json, manifest-files.json, data/NAME.json.gz
 *
 * Does not: compare checksums; gzip has its own.
 */
#ifndef DDB_DATA_DUMP_MANIFEST_H
#define DDB_DATA_DUMP_MANIFEST_H

#include "data/core/dir.h"

/*
 * The directory of the export that path stands for, to be freed; NULL: none.  path may be that directory, its data, or
 * its summary.
 */
char *manifest_find(const char *path);

/*
 * Append the files that the manifest lists.  Returns 0, or an exit code after logging why: the export is incomplete,
 * incremental or not JSON.
 */
int manifest_files(const char *directory, struct dir_files *files);

#endif
