/*
 * load: measures how much of its cap (caps.h) a partition uses, samples the keys, and finds the key that halves the
 * load.
 *
 * A request's cost is measured as time: how long the cap takes to supply it.  On average one key is sampled for every
 * LOAD_STEP_US of that, and the last LOAD_KEYS samples are kept.  For a partition at its cap they span half a minute.
 * A partition with little load keeps none.
 * A split is useless if it leaves more than three quarters of the load on one side.  That happens with a hot partition
 * key, because its items stay together.
 * Source: ATC'22 paper, section 4.4.
 * Does not: read a clock.
 */
#ifndef NODE_SERVICE_LOAD_H
#define NODE_SERVICE_LOAD_H

#include "data/key.h"
#include "proto/msg.h"

#define LOAD_KEYS 512
#define LOAD_KEYS_MIN 32 /* samples needed for any advice */
#define LOAD_STEP_US 62500
#define LOAD_WINDOW_MS 5000
#define LOAD_HOT 80 /* per cent of the cap */

enum load_kind { LOAD_READ, LOAD_WRITE };

struct load_summary {
	unsigned percent; /* recent use of the cap, by reads or by writes, whichever is more */
	enum msg_hot_advice advice;
	unsigned share; /* per cent of the load: above the split point, or on the hot key */
	uint8_t key[KEY_HASH_N];
};

struct load;

struct load *load_new(uint64_t seed);
void load_free(struct load *l); /* NULL is harmless */
/*
 * Count a request.  key: its item, or one end of its range; empty: unknown.  halves: its cost in halves of a unit.
 * rate: the cap, as token_bucket_rate gives it.
 */
void load_add(struct load *l, enum load_kind kind, struct bytes key, uint64_t halves, uint64_t rate, uint64_t now_ms);
/* False: the partition is not hot, and only percent is set. */
bool load_summarize(struct load *l, uint64_t now_ms, struct load_summary *out);
/* True if, as of the last call, the partition had been unused for LOAD_WINDOW_MS or longer. */
bool load_is_idle(const struct load *l);

#endif
