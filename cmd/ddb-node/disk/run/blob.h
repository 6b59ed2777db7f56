/*
 * blob: immutable files of large rows.  A run has only a short reference to such a row, so compaction does not copy it.
 * Source: Lu et al., "WiscKey: Separating Keys from Values", FAST 2016.  Format: ddb-store(5).
 *
 * A reference takes the place of its row in the run.  It has the row's checksum, so a wrong file counts as damaged.
 * In an encrypted file each row is a sealed_value.
 * Errors are as in run.h.
 * Fault point: store.read.
 */
#ifndef NODE_DISK_RUN_BLOB_H
#define NODE_DISK_RUN_BLOB_H

#include "disk/cache/fetch.h"

#define BLOB_SUFFIX ".blob"
#define BLOB_REF_BYTES 29

/* --- references --------------------------------------------------------------------------------------------------- */

struct blob_ref {
	uint64_t file, at; /* the number of the file, and the row's offset in it */
	uint32_t n, sum;   /* the row's length and CRC, as it is stored */
	uint32_t size;     /* of the item, as the API counts it */
	bool sealed;
};

void blob_ref_put(struct buf *out, const struct blob_ref *ref);
bool blob_ref_get(struct bytes row, struct blob_ref *out); /* false: row is no reference */

/* Can a reference stand for this row?  It must be an item that no transaction has locked. */
bool blob_may_hold(struct bytes key, struct bytes row);
/* These two take a row or a reference, and describe the row. */
struct store_worth blob_row_worth(struct bytes key, struct bytes row); /* as store_row_worth */
size_t blob_row_bytes(struct bytes row);

/* --- reading ------------------------------------------------------------------------------------------------------ */

char *blob_name(uint64_t file);                      /* to be freed */
char *blob_path(const char *dir, uint64_t file);     /* to be freed */
uint64_t blob_number(const char *name);              /* 0: this is not the name of a blob file */
uint64_t blob_bytes(const char *dir, uint64_t file); /* of all its rows; 0: the file is missing */

/* Appends the row, or returns RUN_MISSED. */
int blob_fetch(struct fetch_file *file, const struct blob_ref *ref, struct buf *out);
/* Outside an attempt.  1: it has appended the row; 0: damage has taken it; -1: another error. */
int blob_salvage(struct fetch_file *file, const struct blob_ref *ref, struct buf *out);
/* If *row is a reference, reads the row into scratch and points *row to it.  It opens the file only for that. */
int blob_resolve(const char *dir, struct bytes *row, struct buf *scratch);

/* --- writing ------------------------------------------------------------------------------------------------------ */

struct blob_writer;

/* name: of the new file in dir, which is open as dir_fd.  key: as for run_create_sst. */
struct blob_writer *blob_create(const char *dir, int dir_fd, const char *name, uint64_t file, uint64_t key);
int blob_add(struct blob_writer *w, struct bytes key, struct bytes row, struct blob_ref *out);
uint64_t blob_written(const struct blob_writer *w); /* bytes of rows so far */
/* Completes the file and closes it, without a sync.  Frees w, also on failure. */
int blob_finish(struct blob_writer *w);
void blob_abort(struct blob_writer *w); /* the file stays, unusable */

#endif
