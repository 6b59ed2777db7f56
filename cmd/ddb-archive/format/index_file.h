/*
 * index_file: the agent's index of one kind of records, as it is kept in HOME/archive-state; see ddb-archive(5).
 * Only the agent writes it.  It is a cache: without it the records are read from the archive.
 */
#ifndef ARCHIVE_FORMAT_INDEX_FILE_H
#define ARCHIVE_FORMAT_INDEX_FILE_H

#include "format/job_state.h"

struct index_file {
	uint64_t repo_hash;
	char folder[RECORDS_FOLDER_DIGITS + 1]; /* the cluster's own */
	uint64_t serial;                        /* it has the changes of the catalogue's journal up to this one */
	struct records records;
};

void index_file_put(struct buf *out, const struct index_file *f); /* out must be empty */
bool index_file_get(struct bytes raw, struct index_file *out);    /* on failure out is empty */

/* False, and out is empty, unless there is an intact file for a's repository.  Logs nothing. */
bool index_file_load(const struct archive *a, const char *kind, struct index_file *out);
/* A failure is only logged. */
void index_file_store(const struct archive *a, const char *kind, uint64_t serial, const struct records *records);

#endif
