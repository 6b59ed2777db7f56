/* auth: decides whether a request is let in. */
#ifndef ROUTER_API_AUTH_H
#define ROUTER_API_AUTH_H

#include "api/api_impl.h"
#include "api/api_req.h"

/*
 * True if the request may go on; else it was answered.
 *   auth_guard  with --any-key, who must not use the server at all: guard.h
 *   auth_check  is it authentic?  Reads the clock
 */
bool auth_guard(struct api *a, struct http_req *http);
bool auth_check(struct api *a, struct http_req *http);
void auth_region(struct api_req *q); /* sets q->region */

#endif
