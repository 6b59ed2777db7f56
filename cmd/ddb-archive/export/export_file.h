/*
 * export_file: writes lines into a series of numbered files, compressed with gzip.  These are the data files of an
 * export, or the report of a bulk put.  The caller appends lines to f.text, and decides when they make a file.
 * Does not: log.  Pass the results to export_target_check.
 */
#ifndef ARCHIVE_EXPORT_EXPORT_FILE_H
#define ARCHIVE_EXPORT_EXPORT_FILE_H

#include "repo/repo.h"

#define EXPORT_FILE_MD5_BYTES 16

struct export_file { /* the caller sets the first four fields */
	struct repo *bucket;
	char *stem; /* owned; it ends with a hyphen.  A name is the stem, the number, a dot and the suffix */
	const char *suffix;
	int digits;                         /* the number has at least so many */
	struct buf text;                    /* lines that are not in a file yet */
	uint64_t files;                     /* written so far */
	uint8_t md5[EXPORT_FILE_MD5_BYTES]; /* of the last file */
};

char *export_file_name(const struct export_file *f, uint64_t number); /* the caller frees it */
/* Delete the files beyond f->files, which a killed process has left. */
enum repo_result export_file_clean(const struct export_file *f);
enum repo_result export_file_write(struct export_file *f); /* make the next file of f->text, even if that is empty */
void export_file_fini(struct export_file *f);

void export_file_md5(struct bytes data, uint8_t out[EXPORT_FILE_MD5_BYTES]);

#endif
