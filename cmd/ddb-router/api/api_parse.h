/* api_parse: reads the members of a request from its JSON body, in one pass. */
#ifndef ROUTER_API_API_PARSE_H
#define ROUTER_API_API_PARSE_H

#include "api/api_req.h"

/*
 * Read the body into q->m and the rest.  False after answering: a serialisation error, failed constraints, invalid
 * values.
 */
bool api_parse(struct api_req *q, struct bytes body);
/*
 * For op->read: an object in the request.  Its members are read as if they were the request's own; list: like
 * op->members.
 */
enum djson_result api_read_inner(struct api_req *q, const uint8_t *list, struct json_read *r, struct djson_error *e);

#endif
