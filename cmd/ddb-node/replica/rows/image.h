/* image: reads a key as of a slot, proposed or chosen: from the overlay, else from the store.  Source: DESIGN, D5. */
#ifndef NODE_REPLICA_ROWS_IMAGE_H
#define NODE_REPLICA_ROWS_IMAGE_H

#include "data/item_version.h"
#include "data/tx_lock.h"

struct node;
struct group;
struct overlay_version;

struct image {
	bool found;
	bool locked;
	uint64_t slot;     /* the entry that wrote it, if that is in the overlay; 0: it is in the store */
	uint64_t version;  /* equal version and found in two reads: the key was not written in between */
	uint64_t time;     /* of the entry that wrote or deleted it; for a missing key it may be later */
	struct bytes item; /* points into the group's memory or into row, as lock does */
	/*
	 * Of the item, which has ITEM_VERSION_OLDEST if its row has none, or of its tombstone.  Time 0: there is
	 * neither.
	 */
	struct item_version item_version;
	struct tx_lock lock;
	struct buf row; /* the caller frees it */
};

/*
 * The image of key as of slot `upto`.  False: there is no telling, because the read has missed (attempt_missed) or the
 * stored row is malformed.  The system rows of resident.h never miss.
 */
bool image_get(struct node *n, struct group *g, struct bytes key, uint64_t upto, struct image *im);
/* After a miss: have this key fetched, too, because the next attempt will read it. */
void image_prefetch(struct node *n, struct group *g, struct bytes key, uint64_t upto);
/*
 * The image before the entry at `slot`, which is not applied yet.  Works also if a later split has given the key away.
 */
bool image_before(struct node *n, struct group *g, struct bytes key, uint64_t slot, struct image *im);
bool image_of_row(struct bytes row, struct image *im); /* decode a stored row; sets all fields but slot */
bool image_of_overlay(const struct overlay_version *v, struct image *im);

#endif
