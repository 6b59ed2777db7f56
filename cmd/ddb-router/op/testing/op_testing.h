/*
 * op_testing: the door of the operations for those who write tests (ddb-testing(7)).
 * Each is a row of api_ops.c, with a name such as "ddb_Testing.Reset".  A request names it by that target, or as a
 * plain POST by its path.  The door lets in only root, and only with --any-key.
 *
 * Such an operation has no list of members.  It reads its request from q->json, which is known to be a well-formed
 * object, and whose token is the JSON_OBJECT.  An empty body counts as {}.
 */
#ifndef ROUTER_OP_TESTING_OP_TESTING_H
#define ROUTER_OP_TESTING_OP_TESTING_H

#include "api/api.h"

#define OP_TESTING_BODY_BYTES_MAX ((size_t)1 << 20)

/* For api_options.testing.  False, and nothing was done, if the request is not for this door. */
bool op_testing_enter(struct api *a, struct http_req *http);

#endif
