/*
 * key_set: detects duplicate keys in an input, approximately.
 *
 * It remembers the hashes of up to a million keys, and newer ones replace older ones.  So it misses some duplicates in
 * a long input, and once in four billion times it reports a false one.
 */
#ifndef DDB_DATA_DUMP_KEY_SET_H
#define DDB_DATA_DUMP_KEY_SET_H

#include <stdint.h>

struct key_set {
	uint32_t *hashes; /* the high bits of a hash, at the index that its low bits give; 0: none yet */
};

void key_set_fini(struct key_set *k);
bool key_set_add(struct key_set *k, uint64_t hash); /* true: seen before */

#endif
