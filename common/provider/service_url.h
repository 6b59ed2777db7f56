/*
 * service_url: the endpoints of S3 and STS, found as AWS's tools do.
 * Source: AWS SDKs and Tools Reference Guide, "Service-specific endpoints".
 * Does not: use the network.
 */
#ifndef COMMON_PROVIDER_SERVICE_URL_H
#define COMMON_PROVIDER_SERVICE_URL_H

#include "client/client_libcurl.h"

struct service_url {
	char *scheme, *host, *port; /* port: NULL for the scheme's default */
	struct client_libcurl lib;
};

/* Returns false if the URL has more than scheme, host and port.  Call service_url_fini in either case. */
bool service_url_init(struct service_url *e, const char *url);
void service_url_fini(struct service_url *e);
bool service_url_is_same(const char *url, const char *other); /* in host and port.  other may be NULL */

/*
 * The endpoint that the environment or the profile sets for the service "s3" or "sts", or NULL; the caller frees it.
 * An endpoint for all services is ignored if it is DynamoDB's: AWS_ENDPOINT_URL_DYNAMODB, or router unless NULL.
 */
char *service_url_configured(const char *service, const char *profile, const char *router);
char *service_url_of_aws(const char *service, const char *region); /* the caller frees it */
/* Is a setting this word, in any case of letters?  Takes ownership of value, which may be NULL. */
bool service_url_setting_is(char *value, const char *word);

#endif
