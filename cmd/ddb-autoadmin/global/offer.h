/*
 * offer: a definition from another region.  Nothing in it is trusted.  A replica is made only of the parts that are
 * checked here, so attributes that this version does not know never reach the catalogue.
 */
#ifndef AUTOADMIN_OFFER_H
#define AUTOADMIN_OFFER_H

#include "data/global.h"
#include "data/table.h"
#include "global/shared.h"

struct offer {
	struct table t;       /* the other fields point into its definition */
	struct global global; /* zeroed for a table that has never been global */
	struct shared shared; /* of a plain table: as if it became global now */
	struct bytes view;    /* of its stream */
};

/* False: it is no definition of the table `name` that CreateTable and UpdateTable could have made; o is empty. */
bool offer_init(struct offer *o, struct bytes definition, struct bytes name);
void offer_fini(struct offer *o);

bool offer_has_key(const struct offer *o, const struct key_schema *key);
/* What tables_make needs for a replica in `region`.  It is global if the offer is, and lists that region. */
void offer_define(const struct offer *o, struct bytes region, uint64_t wall_ms, struct item_build *b);
size_t offer_splits(const struct offer *o); /* how often the partitions of the source were split */

#endif
