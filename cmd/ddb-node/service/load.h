/*
 * load: how much of its cap (caps.h) a partition uses, and which keys that is for.  Would a split help?
 *
 * The cost of each request is counted as time: how long the cap needs for so much.  Every LOAD_STEP_US of that, on
 * average, the key of the request is kept, the last LOAD_KEYS of them.  So these are the keys of the last half minute
 * of a partition that uses all of its cap.  Of one that is cool no keys are kept.
 * A split that leaves more than three quarters of the load on one side is useless: then one partition key has most of
 * it, and its items stay together.
 * Source: ATC'22 paper, section 4.4.
 * Does not: read a clock.
 */
#ifndef NODE_SERVICE_LOAD_H
#define NODE_SERVICE_LOAD_H

#include "data/key.h"
#include "proto/msg.h"

#define LOAD_KEYS 512
#define LOAD_KEYS_MIN 32 /* with fewer nothing is said about keys */
#define LOAD_STEP_US 62500
#define LOAD_WINDOW_MS 5000
#define LOAD_HOT 80 /* per cent of the cap */

enum load_kind { LOAD_READ, LOAD_WRITE };

struct load_summary {
	unsigned percent; /* of the cap, of late; of reads or of writes, whichever is more */
	enum msg_hot_advice advice;
	unsigned share; /* per cent of the load: behind the split, or of the one item or partition key */
	uint8_t key[KEY_HASH_N];
};

struct load;

struct load *load_new(uint64_t seed);
void load_free(struct load *l); /* NULL is harmless */
/*
 * A request for key, or for a range that begins or ends with it; empty: unknown.  halves: its cost; rate: the cap, as a
 * bucket has it.
 */
void load_add(struct load *l, enum load_kind kind, struct bytes key, uint64_t halves, uint64_t rate, uint64_t now_ms);
/* False: the partition is not hot, and only percent is set. */
bool load_summarize(struct load *l, uint64_t now_ms, struct load_summary *out);
/* when it was looked at last, nothing had been used for LOAD_WINDOW_MS or longer */
bool load_is_idle(const struct load *l);

#endif
