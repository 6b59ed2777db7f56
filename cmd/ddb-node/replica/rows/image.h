/* image: what a key holds, as proposed or as chosen: from the overlay, else from the store.  Source: DESIGN, D5. */
#ifndef NODE_REPLICA_ROWS_IMAGE_H
#define NODE_REPLICA_ROWS_IMAGE_H

#include "data/tx_lock.h"

struct node;
struct group;

struct image {
	bool found;
	bool locked;
	uint64_t slot;     /* the entry that wrote it, if that is in the overlay; 0: it is in the store */
	uint64_t version;  /* found and this are the same again if nothing has touched the key meanwhile */
	uint64_t time;     /* of the entry that wrote or deleted it, or a later one if nothing is there */
	struct bytes item; /* points into the overlay or into row, as does: */
	struct tx_lock lock;
	struct buf row; /* the caller frees it */
};

/* The image of key as of slot `upto`.  False if the store holds something it should not. */
bool image_get(struct node *n, struct group *g, struct bytes key, uint64_t upto, struct image *im);
/*
 * The same as it was before the entry at `slot`, which is not applied yet.  A split behind it may have given the key to
 * another group.
 */
bool image_before(struct node *n, struct group *g, struct bytes key, uint64_t slot, struct image *im);
bool image_of_row(struct bytes row, struct image *im); /* all but slot */

#endif
