/*
 * s3_role: asks for the key of a role: STS with a web identity, a container's agent, or an instance's metadata service
 * (IMDSv2).  Only a role that the options name is asked for, so no default leads to a metadata address.
 * Source: AWS SDKs and Tools Reference Guide, "Standardized credential providers".
 * Does not: follow redirects, try again, use a proxy except for STS.
 */
#ifndef ARCHIVE_REPO_S3_ROLE_H
#define ARCHIVE_REPO_S3_ROLE_H

#include "repo/repo.h"
#include "repo/s3_grant.h"

/*
 * o: with role and region.  REPO_OK; REPO_UNAVAILABLE: asking again may help; REPO_REFUSED.  Unless it is REPO_OK,
 * error says why, in CRED_ERROR_MAX bytes.
 */
enum repo_result s3_role_fetch(const struct repo_options *o, struct s3_grant *out, char *error);

/*
 * May a container's token be sent there?  Without TLS only to a loopback address, or to those of the agents of ECS and
 * EKS.
 */
bool s3_role_is_agent(const char *url);

#endif
