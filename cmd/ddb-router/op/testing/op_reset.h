/*
 * op_reset: ddb_Testing.Reset, which empties or drops tables of the caller (ddb-reset(1)).
 * It checks all tables before it changes any.  It has no deadline as a whole: each step has its own.
 */
#ifndef ROUTER_OP_TESTING_OP_RESET_H
#define ROUTER_OP_TESTING_OP_RESET_H

#include "api/api_req.h"

#define OP_RESET_PARALLEL_MAX 16 /* tables in progress */

void op_reset(struct api_req *q);

#endif
