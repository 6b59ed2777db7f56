/* op_lookup: finds one of the tables of a batch or a transaction.  memds hears of each table once (DESIGN, D9). */
#ifndef ROUTER_OP_ITEM_OP_LOOKUP_H
#define ROUTER_OP_ITEM_OP_LOOKUP_H

#include "api/api_req.h"

struct op_lookup {
	struct api_req *q;
	void (*done)(struct api_req *q);
	enum result result;        /* RESULT_OK: the table is active, and the caller may use it */
	struct route_table *route; /* held */
	bool refresh_due;          /* it is from the cache, and memds has not been asked yet */
};

/* done is called once, perhaps before this returns.  l must not move until then. */
void op_lookup_start(struct op_lookup *l, struct api_req *q, struct bytes name, void (*done)(struct api_req *q));
void op_lookup_refresh(struct op_lookup *l, struct bytes key); /* only the first call has an effect */
void op_lookup_fini(struct op_lookup *l);                      /* at the latest when q ends; l may be all zeros */

#endif
