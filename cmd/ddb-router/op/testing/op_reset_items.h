/*
 * op_reset_items: deletes all items of one table, by ordinary writes that no limit throttles.
 * One scan goes through the partitions.  Each of its pages becomes one write, and the scan goes on meanwhile.
 * Does not: stop other writers.  An item that is put meanwhile may stay.
 */
#ifndef ROUTER_OP_TESTING_OP_RESET_ITEMS_H
#define ROUTER_OP_TESTING_OP_RESET_ITEMS_H

#include "api/api_req.h"

#define OP_RESET_ITEMS_WRITES_MAX 16 /* in progress for one table */
#define OP_RESET_ITEMS_CLIENT_GONE "the client has closed the connection"

/*
 * done is called once, later.  With RESULT_OK the global indexes have all deletions, too.
 *   q        the work stops when its client leaves
 *   text     may be empty
 *   deleted  number of items, as far as nodes have confirmed them
 */
void op_reset_items(const struct api_req *q, struct route_table *t,
                    void (*done)(void *arg, enum result result, struct bytes text, uint64_t deleted), void *arg);

#endif
