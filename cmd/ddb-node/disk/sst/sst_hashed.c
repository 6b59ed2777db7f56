#include "disk/sst/sst_hashed.h"

#include <stdlib.h>

#include "base/mem.h"

#define HASHES_PER_LINE 32u
#define WORDS 8u /* of 64 bits in a line; a hash sets one bit in each */
#define ENTRIES_PER_PAGE 480u
#define ENTRY_BYTES 8u
#define VALUE_BITS 24

/* A key that passes the filter by chance must be no more likely than others to match an entry of the sizes. */
static uint64_t remix(uint64_t hash)
{
	hash *= 0xd6e8feb86659fd93u;
	return (hash ^ hash >> 32) * 0xd6e8feb86659fd93u;
}

static unsigned bit_of(uint64_t remixed, unsigned word)
{
	return word * 64 + (unsigned)(remixed >> (58 - 6 * word) & 63);
}

uint32_t sst_hashed_lines(size_t hashes)
{
	return (uint32_t)(hashes / HASHES_PER_LINE + 1);
}

uint32_t sst_hashed_line_of(uint64_t hash, uint32_t lines)
{
	return (uint32_t)((hash >> 32) * lines >> 32);
}

void sst_hashed_line_add(uint8_t *line, uint64_t hash)
{
	uint64_t remixed = remix(hash);

	for (unsigned word = 0; word < WORDS; word++)
		line[bit_of(remixed, word) / 8] |= (uint8_t)(1u << bit_of(remixed, word) % 8);
}

bool sst_hashed_line_has(const uint8_t *line, uint64_t hash)
{
	uint64_t remixed = remix(hash);
	unsigned all = 1;

	for (unsigned word = 0; word < WORDS; word++)
		all &= (unsigned)line[bit_of(remixed, word) / 8] >> bit_of(remixed, word) % 8;
	return all != 0;
}

uint32_t sst_hashed_pages(size_t entries)
{
	return (uint32_t)(entries / ENTRIES_PER_PAGE + 1);
}

uint32_t sst_hashed_page_of(uint64_t hash, uint32_t pages)
{
	return sst_hashed_line_of(hash, pages);
}

uint64_t sst_hashed_entry(uint64_t hash, uint32_t value)
{
	return hash << VALUE_BITS | (value < SST_HASHED_VALUE_MAX ? value : SST_HASHED_VALUE_MAX);
}

void sst_hashed_page_put(uint64_t *entries, size_t n, struct buf *out)
{
	if (n > 0)
		qsort(entries, n, sizeof *entries, mem_order_u64);
	for (size_t i = 0; i < n; i++)
		buf_u64(out, entries[i]);
}

/* Hashes are spread evenly, so the search begins where the entry is likely to be. */
bool sst_hashed_page_get(struct bytes page, uint64_t hash, uint32_t *value)
{
	uint64_t least = sst_hashed_entry(hash, 0), entry;
	size_t n = page.n / ENTRY_BYTES, at = (size_t)((least >> 32) * n >> 32);

	while (at > 0 && load_u64(page.p + (at - 1) * ENTRY_BYTES) >= least)
		at--;
	while (at < n && load_u64(page.p + at * ENTRY_BYTES) < least)
		at++;
	if (at == n)
		return false;
	entry = load_u64(page.p + at * ENTRY_BYTES);
	*value = (uint32_t)(entry & SST_HASHED_VALUE_MAX);
	return entry >> VALUE_BITS == least >> VALUE_BITS;
}
