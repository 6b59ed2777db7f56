/*
 * s3_role: fetches a role's temporary credentials from STS with a web identity, from a container's agent, or from the
 * instance metadata service (IMDSv2).  Only the role that the options name is fetched, so no default contacts a
 * metadata address.
 * Source: AWS SDKs and Tools Reference Guide, "Standardized credential providers".
 * Does not: follow redirects, retry, use a proxy except for STS.
 */
#ifndef ARCHIVE_REPO_S3_ROLE_H
#define ARCHIVE_REPO_S3_ROLE_H

#include "repo/repo.h"
#include "repo/s3_grant.h"

/*
 * o must have a role and a region.  Returns REPO_OK, REPO_UNAVAILABLE if a retry may work, or REPO_REFUSED.  After a
 * failure, error has the reason, in CRED_ERROR_MAX bytes.
 */
enum repo_result s3_role_fetch(const struct repo_options *o, struct s3_grant *out, char *error);

/* May a container's token be sent to this URL?  Without TLS, only loopback and the agents of ECS and EKS qualify. */
bool s3_role_is_agent(const char *url);

#endif
