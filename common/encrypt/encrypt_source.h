/*
 * encrypt_source: the key file or key command of a host, as the operator names it, and the keys that it gives.
 * Functions that return an int give 0, or an exit code after logging why.
 */
#ifndef COMMON_ENCRYPT_ENCRYPT_SOURCE_H
#define COMMON_ENCRYPT_ENCRYPT_SOURCE_H

#include "crypto/host_keys.h"
#include "crypto/key_tally.h"

struct encrypt_source_opts {
	const char *file, *command; /* NULL: not given */
};

struct encrypt_source {             /* zeroed: there is none */
	struct host_keys_source at; /* after a fetch, its key is the first of those below */
	struct key_tally keys;      /* their ids, in the order of the source */
};

bool encrypt_source_is_given(const struct encrypt_source_opts *o);
/* Sets s->at from options that are given.  home may be NULL, and need not exist. */
int encrypt_source_choose(struct encrypt_source *s, const struct encrypt_source_opts *o, const char *home);
/* Reads the keys, and puts them into the keyring.  On failure why gets one line. */
bool encrypt_source_fetch(struct encrypt_source *s, struct buf *why);
bool encrypt_source_is_repeatable(const struct encrypt_source *s, struct buf *why); /* after a fetch; fails likewise */
void encrypt_source_fini(struct encrypt_source *s);

bool encrypt_source_is_same(const struct host_keys_source *a, const struct host_keys_source *b); /* but for the key */

/* Refuses a key file in this home, which may be NULL, or in any other.  path has no links, and need not exist. */
int encrypt_source_check_place(const char *path, const char *home);

#endif
