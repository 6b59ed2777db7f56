#include "data/dump/key_set.h"

#include <stdlib.h>

#include "base/mem.h"

#define HASHES ((size_t)1 << 20) /* 4 MB; a short input touches few of its pages */

void key_set_fini(struct key_set *k)
{
	free(k->hashes);
	k->hashes = NULL;
}

bool key_set_add(struct key_set *k, uint64_t hash)
{
	uint32_t *place, high = (uint32_t)(hash >> 32);
	bool there;

	if (k->hashes == NULL)
		k->hashes = mem_new(HASHES * sizeof *k->hashes);
	place = &k->hashes[hash % HASHES];
	there = *place == high;
	*place = high;
	return there;
}
