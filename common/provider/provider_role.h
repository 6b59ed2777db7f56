/*
 * provider_role: fetches a role's temporary credentials from STS with a web identity, from a container's agent, or from
 * the instance metadata service (IMDSv2).  Only the role that the options name is fetched, so no default contacts a
 * metadata address.
 * Source: AWS SDKs and Tools Reference Guide, "Standardized credential providers".
 * Does not: follow redirects, retry, use a proxy except for STS.
 */
#ifndef COMMON_PROVIDER_PROVIDER_ROLE_H
#define COMMON_PROVIDER_PROVIDER_ROLE_H

#include "provider/provider.h"
#include "provider/provider_grant.h"

/*
 * o must have a role and a region.  Returns PROVIDER_OK, PROVIDER_UNAVAILABLE if a retry may work, or PROVIDER_REFUSED.
 * After a failure, error has the reason, in CRED_ERROR_MAX bytes.
 */
enum provider_result provider_role_fetch(const struct provider_opts *o, struct provider_grant *out, char *error);

/* May a container's token be sent to this URL?  Without TLS, only loopback and the agents of ECS and EKS qualify. */
bool provider_role_is_agent(const char *url);

#endif
