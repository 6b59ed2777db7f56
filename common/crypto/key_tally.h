/* key_tally: how many bytes are stored under each key, by its id.  Those of KEYRING_NONE are not encrypted. */
#ifndef COMMON_CRYPTO_KEY_TALLY_H
#define COMMON_CRYPTO_KEY_TALLY_H

#include "crypto/keyring.h"

struct key_tally { /* zeroed: empty */
	struct key_tally_entry {
		uint64_t key, bytes;
	} *v; /* in the order in which the keys were first added */
	size_t n;
};

void key_tally_add(struct key_tally *t, uint64_t key, uint64_t bytes); /* lists the key, also with 0 bytes */
void key_tally_merge(struct key_tally *t, const struct key_tally *more);
bool key_tally_has(const struct key_tally *t, uint64_t key);
uint64_t key_tally_bytes(const struct key_tally *t, uint64_t key);
void key_tally_fini(struct key_tally *t); /* leaves it empty */

uint64_t key_tally_pause_us(uint64_t took_us); /* between a count of all files that took so long, and the next one */

#endif
