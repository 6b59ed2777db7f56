/* auth: decides whether a request is let in. */
#ifndef ROUTER_API_AUTH_H
#define ROUTER_API_AUTH_H

#include "api/api_impl.h"
#include "api/api_req.h"

/*
 * Both return true if the request may proceed, and have answered it otherwise.
 *   auth_check_origin     with --any-key: checks the headers Host and Origin (http/origin_check.h)
 *   auth_check_signature  without --any-key: checks the SigV4 signature.  Reads the clock
 */
bool auth_check_origin(struct api *a, struct http_req *http);
bool auth_check_signature(struct api *a, struct http_req *http);
void auth_region(struct api_req *q); /* sets q->region */

bool auth_is_for_sts(const struct httpmsg *m);
/* Check the signature, for any region, and have a->sts answer. */
void auth_pass_to_sts(struct api *a, struct http_req *http);

#endif
