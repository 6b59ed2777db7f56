/*
 * sst_part: the unit in which an SST is compressed, checked and read.  Format: ddb-store(5).
 * The checksum also covers the run's number and the part's offset, so a part in the wrong place counts as damaged.
 * In an encrypted SST a part is compressed, then sealed with its offset as the nonce, and gets its checksum last.
 */
#ifndef NODE_DISK_SST_SST_PART_H
#define NODE_DISK_SST_SST_PART_H

#include "crypto/keyring.h"
#include "disk/cache/cache.h"

#define SST_MAGIC "ddbrun2\n"           /* at the beginning of the file, and after its last part */
#define SST_MAGIC_ENCRYPTED "ddbrun3\n" /* the same; a stamp part follows the first, and precedes the trailer */
#define SST_KEY_PURPOSE "run"
#define SST_MAGIC_BYTES 8u
#define SST_TRAILER_BYTES (4u + SST_MAGIC_BYTES) /* the length of the summary, and the magic */
#define SST_PART_HEAD_BYTES 10u
#define SST_PART_STAMP_BYTES (SST_PART_HEAD_BYTES + KEYRING_STAMP_BYTES)
#define SST_PART_BYTES_MAX (256u << 20) /* stored or unpacked */

enum sst_part_kind {
	SST_PART_BLOCK = 1,
	SST_PART_LAST_BLOCK = 2,
	SST_PART_FILTER = 3,
	SST_PART_SIZES = 4,
	SST_PART_INDEX = 5,
	SST_PART_SUMMARY = 6,
	SST_PART_STAMP = 7, /* is never encrypted */
	SST_PART_OUTLINE = 8,
};

struct sst_part_place {
	uint64_t run, at;
	struct cipher *cipher; /* NULL: the part is not encrypted */
};

struct ZSTD_CCtx_s;
struct ZSTD_DCtx_s;

/* Appends a part to out.  z = NULL: the content is not worth compressing. */
void sst_part_put(struct buf *out, struct ZSTD_CCtx_s *z, struct sst_part_place place, enum sst_part_kind kind,
                  struct bytes content);

/* The stored length of the part that begins with these SST_PART_HEAD_BYTES.  0: no part begins like that. */
size_t sst_part_length(const uint8_t *head);
/*
 * Checks and unpacks a whole part.  The caller holds the item.  NULL: the part is damaged, unless that sets *altered:
 * its checksum is sound, but the cipher refuses it.
 */
struct cache_item *sst_part_open(struct bytes stored, struct ZSTD_DCtx_s *z, struct sst_part_place place,
                                 enum sst_part_kind *kind, bool *altered);

#endif
