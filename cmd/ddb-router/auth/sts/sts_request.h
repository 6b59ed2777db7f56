/*
 * sts_request: reads the parameters of AssumeRole, and checks all that does not depend on the role or the caller.
 * A parameter that ddb lacks is refused, because it might narrow the session.
 * Source: the STS API reference.
 */
#ifndef ROUTER_AUTH_STS_STS_REQUEST_H
#define ROUTER_AUTH_STS_STS_REQUEST_H

#include "auth/caller/session_token.h"
#include "http/form.h"

#define STS_REQUEST_DURATION_S_MIN 900
#define STS_REQUEST_DURATION_S_DEFAULT 3600

struct sts_request { /* views of the form */
	struct bytes role_arn, external_id;
	uint64_t duration_s;
	struct session_token session; /* only name, policy and tags are set */
};

/* Returns NULL; or the Code of an error with status 400, whose message is appended to why. */
const char *sts_request_read(struct form *f, struct sts_request *out, struct buf *why);

#endif
