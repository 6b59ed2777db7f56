/*
 * op_search: SearchVectors.  It checks the request against the index, and writes the answer.
 * Source: the API reference of SearchVectors.
 * Does not: call nodes (op_search_fanout.h).
 */
#ifndef ROUTER_OP_VECTOR_OP_SEARCH_H
#define ROUTER_OP_VECTOR_OP_SEARCH_H

#include "api/api_req.h"

extern const uint16_t op_search_members[];

enum djson_result op_search_read(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e);
void op_search_validate(struct api_req *q);
void op_search(struct api_req *q);

#endif
