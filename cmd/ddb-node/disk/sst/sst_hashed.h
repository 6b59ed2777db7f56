/*
 * sst_hashed: the two tables of an SST that are searched by a key's hash: the Bloom filter, and the sizes of the rows.
 * Both come in pages of about 4 KB, and the hash tells the page, so a search needs only one.  Format: ddb-store(5).
 *
 * All bits of a key lie in one line of 64 bytes (Putze et al., "Cache-, Hash- and Space-Efficient Bloom Filters",
 * 2007).  At 16 bits a key, one in a thousand absent keys passes.
 */
#ifndef NODE_DISK_SST_SST_HASHED_H
#define NODE_DISK_SST_SST_HASHED_H

#include "base/bytes.h"

#define SST_HASHED_LINE_BYTES 64u
#define SST_HASHED_PAGE_LINES 64u
#define SST_HASHED_VALUE_MAX 0xffffffu

/* --- the filter */
uint32_t sst_hashed_lines(size_t hashes); /* of a filter for so many */
uint32_t sst_hashed_line_of(uint64_t hash, uint32_t lines);
void sst_hashed_line_add(uint8_t *line, uint64_t hash);
bool sst_hashed_line_has(const uint8_t *line, uint64_t hash);

/* --- the sizes: a page is a sorted array of entries, each with 40 bits of a hash and a value */
uint32_t sst_hashed_pages(size_t entries);
uint32_t sst_hashed_page_of(uint64_t hash, uint32_t pages);
uint64_t sst_hashed_entry(uint64_t hash, uint32_t value);
void sst_hashed_page_put(uint64_t *entries, size_t n, struct buf *out); /* sorts them */
bool sst_hashed_page_get(struct bytes page, uint64_t hash, uint32_t *value);

#endif
