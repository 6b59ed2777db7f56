/*
 * fill: scans a peer's replica for the writes that its change logs will not bring.  Source: cmd/ddb-relay/DESIGN,
 * Fills.
 */
#ifndef RELAY_LINKS_FILL_H
#define RELAY_LINKS_FILL_H

#include "links/pipeline.h"

/* The writes that this region may lack. */
struct fill_need {
	uint32_t origin; /* they were made in this region; 0: in any */
	uint64_t since;  /* after this time */
};

struct fill {
	bool due;
	struct fill_need need;
	struct pipeline pipeline;
};

void fill_init(struct fill *f, const struct source *source); /* f must not move afterwards */
void fill_fini(struct fill *f);

/* Scan from this key on; empty: from the first.  A fill that is due already takes the new need in, and begins again. */
void fill_begin(struct fill *f, struct fill_need need, struct bytes from);
void fill_step(struct fill *f, bool may_read);
unsigned fill_percent(const struct fill *f);

struct fill_need fill_need_both(struct fill_need a, struct fill_need b);

#endif
