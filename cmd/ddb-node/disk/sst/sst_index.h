/*
 * sst_index: lists consecutive parts of an SST, each with a separator: a key that is above all keys of the earlier
 * parts, and not above the part's own.  It is searched as it is stored.  Format: ddb-store(5).
 */
#ifndef NODE_DISK_SST_SST_INDEX_H
#define NODE_DISK_SST_SST_INDEX_H

#include "disk/cache/fetch.h"

struct sst_index_writer { /* begins all zero */
	struct buf entries, keys;
	uint64_t base;
	uint32_t n;
};

/* The shortest beginning of `first` that is above `last`.  last < first. */
struct bytes sst_index_separator(struct bytes last, struct bytes first);
/* part follows the previous one in the file.  The first part's separator is ignored. */
void sst_index_add(struct sst_index_writer *w, struct bytes separator, struct fetch_range part);
void sst_index_put(struct sst_index_writer *w, struct buf *out); /* w must have a part, and is empty afterwards */
void sst_index_writer_fini(struct sst_index_writer *w);

struct sst_index { /* points into the stored bytes */
	uint64_t base;
	uint32_t n; /* parts; at least one */
	const uint8_t *entries;
	struct bytes prefix, keys; /* prefix: of all separators */
};

/* It does not look at the entries.  If those are malformed, the answers are wrong, but no access is out of bounds. */
bool sst_index_open(struct bytes stored, struct sst_index *out);
uint32_t sst_index_find(const struct sst_index *x, struct bytes key); /* the only part that may have key */
/* The parts first .. last together; n = 0: the index is malformed. */
struct fetch_range sst_index_range(const struct sst_index *x, uint32_t first, uint32_t last);

#endif
