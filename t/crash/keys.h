/*
 * keys: changes the host key of a rig under load, and knows which keys a node's identity would list at each moment.
 * A key is dropped as soon as log and store no longer count it, as in cmd/ddb-node/encryption.c.
 */
#ifndef CRASH_KEYS_H
#define CRASH_KEYS_H

#include "rig.h"

struct keys_listed {
	size_t moment;         /* from then on */
	unsigned first, last;  /* the numbers of the keys; last is the current one.  0: not encrypted */
};

struct keys {                  /* zeroed: nothing is encrypted yet */
	struct keys_listed now, *history;
	size_t n;
	uint64_t dropped;
};

uint64_t keys_current(const struct keys *k);
void keys_begin_round(struct keys *k);
void keys_change(struct keys *k, struct rig *h, size_t moment); /* h is NULL between two sessions */
void keys_count(struct keys *k, struct rig *h, size_t (*moment)(void *arg));
/* Goes back to this moment of the round, and leaves only its keys in the keyring. */
void keys_go_to(struct keys *k, size_t moment);
bool keys_cover_log(const struct keys *k, const char *dir); /* has each file of its log a listed key? */
void keys_fini(struct keys *k);

#endif
