/*
 * data_keys: detects duplicate keys in an input, approximately.
 *
 * It remembers the hashes of up to a million keys, and newer ones replace older ones.  So it misses some duplicates in
 * a long input, and once in four billion times it reports a false one.
 */
#ifndef DDB_DATA_DUMP_DATA_KEYS_H
#define DDB_DATA_DUMP_DATA_KEYS_H

#include <stdbool.h>
#include <stdint.h>

struct data_keys {
	uint32_t *hashes; /* the high bits of a hash, at the index that its low bits give; 0: none yet */
};

void data_keys_fini(struct data_keys *k);
bool data_keys_add(struct data_keys *k, uint64_t hash); /* true: seen before */

#endif
