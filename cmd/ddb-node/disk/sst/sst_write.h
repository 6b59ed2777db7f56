/*
 * sst_write: makes the bytes of an SST, a run in format 2.  Format: ddb-store(5).
 * Blocks come out as they fill.  The rest follows at the end, and takes about 30 bytes of memory a row until then.
 * Does not: write to a file, look into keys or rows.
 */
#ifndef NODE_DISK_SST_SST_WRITE_H
#define NODE_DISK_SST_SST_WRITE_H

#include "base/bytes.h"

struct sst_write_row {
	struct bytes key, row;
	uint64_t hash; /* of key */
	bool in_order; /* such rows are not looked up, so they get large blocks and no size */
	uint32_t size; /* what sst_size returns */
	bool locked;
};

struct sst_write;

struct sst_write *sst_write_new(uint64_t run, uint64_t key); /* key: one of the keyring, or KEYRING_NONE */
void sst_write_compress_lightly(struct sst_write *w);        /* faster, and to a larger size */
void sst_write_free(struct sst_write *w);

void sst_write_add(struct sst_write *w, const struct sst_write_row *r); /* keys ascend */
void sst_write_add_hash(struct sst_write *w, uint64_t hash);            /* one more for the filter */
void sst_write_end(struct sst_write *w, struct bytes outline);          /* outline: for sst_salvage; may be empty */

/* The next bytes of the file.  The caller clears the buffer whenever it has written them. */
struct buf *sst_write_output(struct sst_write *w);

#endif
