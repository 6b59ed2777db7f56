/*
 * wal_parity: the XOR of a segment's blocks, from which a bad sector or a flipped bit is computed back.
 * Source: cmd/ddb-node/log/DESIGN, Damage; ddb-wal(5), PARITY.  Does not: do I/O, need a key.
 *
 * Block i of the file belongs to stripe i % WAL_PARITY_STRIPES.  The checksums of the records say where the damage is,
 * and whether it is mended.  So a wrong or outdated parity does no harm.
 */
#ifndef NODE_LOG_WAL_PARITY_H
#define NODE_LOG_WAL_PARITY_H

#include "proto/wal_segment.h"

#define WAL_PARITY_STRIPES 8u
#define WAL_PARITY_FILE_BYTES (WAL_PARITY_STRIPES * WAL_SEGMENT_BLOCK + 21u)

struct wal_parity { /* all zeros: it covers nothing */
	uint8_t stripe[WAL_PARITY_STRIPES][WAL_SEGMENT_BLOCK];
	uint64_t covered; /* so many bytes from the start of the file.  They are synced, and end with a record */
	bool closed;      /* nothing was written after them */
};

void wal_parity_add(struct wal_parity *p, struct bytes blocks); /* the whole blocks that follow p->covered */
void wal_parity_put(struct buf *out, const struct wal_parity *p);
bool wal_parity_get(struct bytes raw, struct wal_parity *out); /* false: it is damaged, and *out is unchanged */

/* In these functions `image` is the file of segment seq, with zeros where it cannot be read. */
uint64_t wal_parity_coverable(struct bytes image, uint64_t seq); /* how many of its first bytes are sound blocks */
uint64_t wal_parity_valid_end(struct bytes image, uint64_t seq); /* where its valid records end; 0: a bad header */
/* image has at least p->covered bytes.  Makes these sound; false: that is impossible, and image is unchanged. */
bool wal_parity_mend(const struct wal_parity *p, uint8_t *image, uint64_t seq);

#endif
