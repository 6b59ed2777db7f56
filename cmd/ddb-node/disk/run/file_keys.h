/*
 * file_keys: the key under which each run and blob file of a store was written, by the file's number.
 * It only tells what to rewrite.  A reader takes the key from the file itself.
 */
#ifndef NODE_DISK_RUN_FILE_KEYS_H
#define NODE_DISK_RUN_FILE_KEYS_H

#include "crypto/keyring.h"

struct file_keys { /* zeroed: no file is encrypted */
	struct file_key {
		uint64_t first; /* the files from this number on have the key, up to the next entry's */
		uint64_t key;
	} *v; /* ascending; of two with one number the later counts */
	size_t n;
};

static inline uint64_t file_keys_of(const struct file_keys *k, uint64_t number)
{
	size_t i = k->n;

	while (i > 0 && k->v[i - 1].first > number)
		i--;
	return i > 0 ? k->v[i - 1].key : KEYRING_NONE;
}

static inline uint64_t file_keys_newest(const struct file_keys *k)
{
	return file_keys_of(k, UINT64_MAX);
}

#endif
