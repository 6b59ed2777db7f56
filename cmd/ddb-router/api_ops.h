/* api_ops: the table of all operations of the DynamoDB API.  A row without a function is not implemented yet. */
#ifndef ROUTER_API_OPS_H
#define ROUTER_API_OPS_H

#include "api/api_op.h"

extern const struct api_op_table api_ops;

#endif
