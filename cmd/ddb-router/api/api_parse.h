/* api_parse: reads the members of a request from its JSON body, in one pass. */
#ifndef ROUTER_API_API_PARSE_H
#define ROUTER_API_API_PARSE_H

#include "api/api_req.h"

/* Read the body into q and validate it.  False after answering with a serialisation or validation error. */
bool api_parse(struct api_req *q, struct bytes body);
/* For op->read: read a nested object, as if its members were the request's own.  list: as op->members. */
enum djson_result api_read_inner(struct api_req *q, const uint16_t *list, struct json_read *r, struct djson_error *e);

#endif
