/*
 * sampler: keeps a sample of the keys of a partition's requests, and finds the key that halves their cost.
 *
 * A request is sampled with a chance that grows with its cost, and the last SAMPLER_KEYS samples are kept.
 * A split is useless if it leaves more than three quarters of the cost on one side.  That happens with a hot partition
 * key, because its items stay together.
 * Source: ATC'22 paper, section 4.4.
 * Does not: know what cost is.  For load.h it is capacity, for heat.h the node's time.
 */
#ifndef NODE_SERVICE_SAMPLER_H
#define NODE_SERVICE_SAMPLER_H

#include "data/key.h"
#include "proto/msg.h"

#define SAMPLER_KEYS 512
#define SAMPLER_KEYS_MIN 32 /* samples needed for any advice */

struct sampler_advice {
	enum msg_hot_advice advice;
	unsigned share; /* per cent of the cost: above the split point, on the hot key, or on the move */
	uint8_t key[KEY_HASH_N];
};

enum sampler_rule {
	SAMPLER_ANY_SPLIT,     /* advise a split whenever it would have halved the cost so far */
	SAMPLER_UNLESS_MOVING, /* but answer MSG_HOT_MOVING if older and newer samples lie apart */
};

struct sampler;

struct sampler *sampler_new(uint64_t seed);
void sampler_free(struct sampler *s); /* NULL is harmless */
/* On average, take one sample for each `step` of cost.  key has at least KEY_HASH_N bytes; step is 1..2^32. */
void sampler_add(struct sampler *s, struct bytes key, uint64_t cost, uint64_t step);
size_t sampler_count(const struct sampler *s); /* 0 for NULL */
/* s may be NULL.  With too few samples the advice is MSG_HOT_UNKNOWN. */
void sampler_advise(const struct sampler *s, enum sampler_rule rule, struct sampler_advice *out);

#endif
