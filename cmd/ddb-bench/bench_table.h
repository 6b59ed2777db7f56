/* bench_table: checks or creates the table that a load generator uses. */
#ifndef BENCH_BENCH_TABLE_H
#define BENCH_BENCH_TABLE_H

#include "client/client.h"

#define BENCH_TABLE_KEY_NAME "pk" /* of the tables created here */

/*
 * Check that table can be used, or make it, on-demand, if there is none.  Then wait until it is active.
 *   indexes   how many global indexes it has; the first one has the key g1, a string, and so on; all project all
 *             attributes
 *   key_name  gets the name of its partition key, to be freed
 * Returns 0, or an exit code after logging why: the table has a sort key, a key that is not a string, or other indexes.
 */
int bench_table_ready(struct client *c, const char *table, unsigned indexes, uint64_t timeout_ms, char **key_name);

#endif
