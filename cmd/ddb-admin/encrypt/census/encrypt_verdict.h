/* encrypt_verdict: what a census means for the cluster, and for each key.  Does no I/O. */
#ifndef ADMIN_ENCRYPT_CENSUS_ENCRYPT_VERDICT_H
#define ADMIN_ENCRYPT_CENSUS_ENCRYPT_VERDICT_H

#include "encrypt/census/encrypt_census.h"

enum encrypt_verdict_state {
	ENCRYPT_VERDICT_OFF,        /* no host encrypts */
	ENCRYPT_VERDICT_PARTIAL,    /* a host does not, or the switch is not on */
	ENCRYPT_VERDICT_UNKNOWN,    /* a node or the archive's agent has not said */
	ENCRYPT_VERDICT_INCOMPLETE, /* files have an old key, or none */
	ENCRYPT_VERDICT_COMPLETE,
};

/* Appends the reason, which says what to do. */
enum encrypt_verdict_state encrypt_verdict_of_cluster(const struct encrypt_census *c, struct buf *why);
const char *encrypt_verdict_state_name(enum encrypt_verdict_state state);

enum encrypt_verdict_use {
	ENCRYPT_VERDICT_CURRENT, /* on some host */
	ENCRYPT_VERDICT_NEW,     /* the first of this host's source, and not current here */
	ENCRYPT_VERDICT_NEEDED,
	ENCRYPT_VERDICT_UNSURE,
	ENCRYPT_VERDICT_UNUSED,
};

/* source: the keys that this host's source gives.  Appends what follows "the key ID ". */
enum encrypt_verdict_use encrypt_verdict_of_key(const struct encrypt_census *c, const struct key_tally *source,
                                                uint64_t key, struct buf *why);
const char *encrypt_verdict_use_name(enum encrypt_verdict_use use);
/* Those of the source, then all others that a host has.  out is empty. */
void encrypt_verdict_keys(const struct encrypt_census *c, const struct key_tally *source, struct key_tally *out);

void encrypt_verdict_put_leftovers(const struct encrypt_census_host *h, struct buf *why); /* and how they go */

#endif
