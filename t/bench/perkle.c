/*
 * perkle: what a large routing map takes: memory, and time to find where a key is, on one core.
 * usage: perkle [PARTITIONS]
 * The entries are as ddb-memds has them: a table's name and the first key of a partition, and some 20 bytes about it.  The keys that are looked
 * up are spread evenly, so nothing that is needed is in the processor's caches by chance.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/prng.h"
#include "base/mem.h"
#include "cmd/ddb-memds/perkle.h"

#define OF_A_TABLE 1000                                  /* partitions */
#define LOOKUPS ((size_t)4 << 20)
#define KEYS ((size_t)1 << 20)
#define KEY_BYTES 27

static size_t make_key(uint8_t key[KEY_BYTES + 1], uint64_t table, uint64_t hash)
{
	size_t n = (size_t)snprintf((char *)key, KEY_BYTES + 1, "table-%04u", (unsigned)table % 10000);

	key[n++] = 1;
	store_be64(key + n, hash);
	memset(key + n + 8, 0, 8);
	return n + 16;
}

/* Of this process alone. */
static uint64_t cpu_us(void)
{
	struct timespec t;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return (uint64_t)t.tv_sec * 1000000 + (uint64_t)t.tv_nsec / 1000;
}

static void report(const char *what, size_t n, uint64_t since)
{
	uint64_t us = cpu_us() - since;

	printf("%-24s %8.2f million a second\n", what, (double)n / (double)(us > 0 ? us : 1));
}

int main(int argc, char **argv)
{
	size_t partitions = argc > 1 ? strtoull(argv[1], NULL, 10) : 1000000, tables = partitions / OF_A_TABLE + 1, found = 0;
	uint8_t key[KEY_BYTES + 1], value[20] = { 0 }, *keys = mem_new(KEYS * KEY_BYTES);
	struct perkle *p = perkle_new();
	struct perkle_entry e;
	uint64_t dice = prng_seed(1), start = cpu_us();

	for (uint64_t i = 0; i < partitions; i++) {
		size_t n = make_key(key, i / OF_A_TABLE, i % OF_A_TABLE * (UINT64_MAX / OF_A_TABLE));

		store_u64(value, i);
		perkle_put(p, (struct bytes){ key, n }, (struct bytes){ value, sizeof value });
	}
	report("inserts", partitions, start);
	printf("%-24s %8.2f bytes a partition\n", "memory", (double)perkle_bytes(p) / (double)(partitions > 0 ? partitions : 1));

	for (size_t i = 0; i < KEYS; i++) {
		make_key(key, prng_below(&dice, tables), prng_roll(&dice));
		memcpy(keys + i * KEY_BYTES, key, KEY_BYTES);
	}
	start = cpu_us();
	for (size_t i = 0; i < LOOKUPS; i++)
		found += perkle_floor(p, (struct bytes){ keys + i % KEYS * KEY_BYTES, KEY_BYTES }, &e);
	report("floor lookups", LOOKUPS, start);
	perkle_free(p);
	free(keys);
	return found == LOOKUPS ? 0 : 1;
}
