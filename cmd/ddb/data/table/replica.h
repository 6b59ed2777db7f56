/* replica: ddb replica, and the replicas that a template gives a new table. */
#ifndef DDB_DATA_TABLE_REPLICA_H
#define DDB_DATA_TABLE_REPLICA_H

#include "data/core/definitions.h"

/*
 * Give the new table of d its replicas in the regions that the cluster has, and wait until they can be used.  A warning
 * names each of the others, and each that fails: the table serves without them.
 */
void replica_create(struct data *d, const struct definitions_table *table);

#endif
