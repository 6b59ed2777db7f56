/*
 * export_file: writes the data files of an export: lines, compressed with gzip.
 * Call export_file_begin.  Append each line to f.text, and call export_file_line after it.  Then call export_file_end.
 * At least one file is written, even without lines.
 */
#ifndef ARCHIVE_EXPORT_EXPORT_FILE_H
#define ARCHIVE_EXPORT_EXPORT_FILE_H

#include "export/export_target.h"

struct export_file {
	struct repo *bucket;     /* borrowed, so any one thread may write */
	enum repo_result result; /* of the last request */
	struct item_build *list; /* open; gets a map for each file: Key, Items, and Md5 */
	char *stem;              /* names are STEM-NUMBER.json.gz */
	const char *suffix;
	struct buf text; /* lines that are not in a file yet */
	uint64_t items, files;
};

void export_file_init(struct export_file *f, const struct repo *bucket, const char *stem, bool ion,
                      struct item_build *list);
/* These return 0 or DDB_EXIT_IO.  They do not log: pass f->result to export_target_failed. */
int export_file_begin(struct export_file *f); /* deletes the files that a killed process has left under these names */
int export_file_line(struct export_file *f);
int export_file_end(struct export_file *f);
void export_file_fini(struct export_file *f);

void export_file_gzip(struct bytes text, struct buf *out); /* out must be empty */
void export_file_md5(struct bytes data, uint8_t out[16]);
/* Returns 0, or an exit code after logging why. */
int export_file_put(struct job_state *r, struct repo *bucket, const char *name, struct bytes data);

#endif
