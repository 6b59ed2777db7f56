/*
 * bulk_report: the report of a bulk put in its output bucket: the records that were not written, and a manifest.
 * ddb-archive(5) has the format.  Lines are collected in memory, and bulk_report_flush makes a file of each kind.
 */
#ifndef ARCHIVE_BULK_BULK_REPORT_H
#define ARCHIVE_BULK_BULK_REPORT_H

#include "export/export_file.h"
#include "import/import_source.h"

#define BULK_REPORT_BYTES ((size_t)8 << 20) /* of lines, at which a flush is due */
#define BULK_REPORT_ALL UINT64_MAX

enum bulk_report_kind { BULK_REPORT_ERRORS, BULK_REPORT_CONDITIONS, BULK_REPORT_KINDS };

struct bulk_report {
	struct job_state *r;
	struct export_target bucket; /* its folder is PREFIX/AWSDynamoDB/BulkOperation/ACCOUNT:ID */
	char *manifest;
	bool wanted[BULK_REPORT_KINDS];
	struct export_file of[BULK_REPORT_KINDS];
};

struct bulk_report_record {
	const char *file;
	uint64_t line;
	struct bytes item;     /* empty: the record could not be read */
	struct bytes why;      /* of an error */
	struct bytes existing; /* after a failed condition: the item in the table, if there is one */
};

/*
 * Open the bucket, and test that it can be written.
 *   p        zeroed, except for the counts of files
 *   resumed  delete the files beyond these counts
 * Returns 0, or an exit code after job_state_fail.  Call bulk_report_close in either case.
 */
int bulk_report_open(struct bulk_report *p, struct job_state *r, const struct archive_options *o, bool resumed);
void bulk_report_close(struct bulk_report *p);

void bulk_report_add(struct bulk_report *p, enum bulk_report_kind kind, const struct bulk_report_record *x);
bool bulk_report_is_full(const struct bulk_report *p);
int bulk_report_flush(struct bulk_report *p); /* returns as bulk_report_open does */

/* Flush, and write the manifest.  lines: for each source, how many of its lines are processed, or BULK_REPORT_ALL. */
enum repo_result bulk_report_end(struct bulk_report *p, const struct import_sources *from, const uint64_t *lines);

#endif
