#include "crypto/key_tally.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/mem.h"

#define PAUSE_FACTOR 200
#define PAUSE_US_MAX 30000000u

static struct key_tally_entry *find(const struct key_tally *t, uint64_t key)
{
	for (size_t i = 0; i < t->n; i++)
		if (t->v[i].key == key)
			return &t->v[i];
	return NULL;
}

void key_tally_add(struct key_tally *t, uint64_t key, uint64_t bytes)
{
	struct key_tally_entry *e = find(t, key);

	if (e != NULL)
		e->bytes += bytes;
	else
		MEM_PUSH(t->v, t->n, (struct key_tally_entry){ key, bytes });
}

void key_tally_merge(struct key_tally *t, const struct key_tally *more)
{
	for (size_t i = 0; i < more->n; i++)
		key_tally_add(t, more->v[i].key, more->v[i].bytes);
}

bool key_tally_has(const struct key_tally *t, uint64_t key)
{
	return find(t, key) != NULL;
}

uint64_t key_tally_bytes(const struct key_tally *t, uint64_t key)
{
	const struct key_tally_entry *e = find(t, key);

	return e != NULL ? e->bytes : 0;
}

void key_tally_fini(struct key_tally *t)
{
	free(t->v);
	*t = (struct key_tally){ 0 };
}

uint64_t key_tally_pause_us(uint64_t took_us)
{
	return MIN(PAUSE_FACTOR * took_us, PAUSE_US_MAX);
}
