/*
 * load: measures how much of its cap (caps.h) a partition uses, and where a split would halve that.
 *
 * A request's cost is measured as time: how long the cap takes to supply it.  On average one key is sampled for every
 * LOAD_STEP_US of that (sampler.h).  For a partition at its cap the samples span half a minute.  A partition with
 * little load keeps none.
 * Does not: read a clock.
 */
#ifndef NODE_SERVICE_LOAD_H
#define NODE_SERVICE_LOAD_H

#include "service/sampler.h"

#define LOAD_STEP_US 62500
#define LOAD_WINDOW_MS 5000
#define LOAD_HOT 80 /* per cent of the cap */

enum load_kind { LOAD_READ, LOAD_WRITE };

struct load_summary {
	unsigned percent; /* recent use of the cap, by reads or by writes, whichever is more */
	struct sampler_advice split;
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
