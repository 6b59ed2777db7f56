/*
 * warm: the warm throughput of a table or a global index, as the table's definition (table.h) records it.
 * While autoadmin splits partitions for a higher warm throughput, the definition has the attribute Warming.  It is a
 * map from the decimal Id of an index, or 0 for the table itself, to a number of shares.  The splits are done when no
 * partition has more than one such share of the key space.
 */
#ifndef COMMON_DATA_WARM_H
#define COMMON_DATA_WARM_H

#include "item/item.h"
#include "item/item_build.h"

#define WARM_READ_DEFAULT 12000 /* units a second of a new on-demand table or index */
#define WARM_WRITE_DEFAULT 4000
#define WARM_ATTRIBUTE "Warming"
#define WARM_TABLE 0 /* in place of the id of an index */

struct warm {
	uint64_t read, write; /* units a second */
};

/* map: a definition, or the entry of a global index.  A figure that was never set is the default, or as provisioned. */
struct warm warm_of(struct bytes map, bool on_demand);
struct warm warm_higher(struct warm a, struct warm b); /* of each figure */
bool warm_exceeds(struct warm a, struct warm b);       /* in either figure */

bool warm_is_pending(struct bytes definition);                          /* of the table, or of any index */
uint64_t warm_shares(struct bytes definition, uint32_t index);          /* 0: no splits are pending */
void warm_put_shares(struct item_build *b, uint32_t index, uint64_t n); /* into the open map Warming */

#endif
