/*
 * reconcile: brings the nodes to what the catalogue says.  It takes tables and indexes from CREATING to ACTIVE, removes
 * indexes that are DELETING, and has groups healed and dropped.  Each step follows from the catalogue and the nodes'
 * reports alone, so a restart or a lost answer only delays it.
 */
#ifndef AUTOADMIN_RECONCILE_H
#define AUTOADMIN_RECONCILE_H

#include "catalogue/state.h"

struct reconcile {
	uint64_t all_at;       /* the earliest time for the next pass over all tables */
	bool indexes_changing; /* some table has an index that is CREATING or DELETING */
};

/* End of a turn: reconcile the tables that are due, and all of them if nodes have reported. */
void reconcile_flush(struct autoadmin *a);
void reconcile_all(struct autoadmin *a);
/* Does the leader of p report that the global index with this id has all its items? */
bool reconcile_has_backfilled(const struct autoadmin *a, const struct autoadmin_table *t,
                              const struct autoadmin_partition *p, uint32_t index);

#endif
