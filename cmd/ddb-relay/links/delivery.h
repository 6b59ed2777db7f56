/* delivery: writes the rows of one page of a peer through the leaders of this region. */
#ifndef RELAY_LINKS_DELIVERY_H
#define RELAY_LINKS_DELIVERY_H

#include "links/retry.h"
#include "links/source.h"

enum delivery_state {
	DELIVERY_WRITING,
	DELIVERY_LOCKED, /* only rows of locked items are left; it keeps nothing else, and tries them again and again */
	DELIVERY_DONE,
	DELIVERY_FAILED, /* the retry of delivery_new says why; some rows may be written */
};

struct delivery;

/*
 * rows: a list of global_row, which is copied.  NULL: it is malformed.  peer_wall: the peer's clock when it sent them,
 * or 0.  source and retry must outlive the delivery.
 */
struct delivery *delivery_new(const struct source *source, struct retry *retry, struct bytes rows, bool of_fill,
                              uint64_t peer_wall);
void delivery_free(struct delivery *d);
enum delivery_state delivery_step(struct delivery *d);

#endif
