/*
 * sts: the AWS Security Token Service, with GetCallerIdentity and AssumeRole.  Other actions are refused.
 * Source: the STS API reference; Smithy's specification of the protocol awsQuery.
 */
#ifndef ROUTER_AUTH_STS_STS_H
#define ROUTER_AUTH_STS_STS_H

#include "auth/auth.h"

#define STS_CHAINED_S_MAX 3600 /* of a session that another session begins */

/*
 * Answer a request that is signed for sts; with the refusal, unless that is NULL.  False, and no answer, if auth->peer
 * has to give it.  That is so for all but root's GetCallerIdentity.
 */
bool sts_answer(struct api *a, struct http_req *http, const struct auth *auth, const struct auth_refusal *refusal);

#endif
