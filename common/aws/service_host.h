/*
 * service_host: the host names and protocols of AWS's own services.
 * Source: the partitions and the endpoint rules of AWS's SDKs.
 * Does not: do I/O, read a setting, or make the hosts that name an account, which are optional.
 */
#ifndef COMMON_AWS_SERVICE_HOST_H
#define COMMON_AWS_SERVICE_HOST_H

/* Vector search is a part of DynamoDB's API, but has hosts of its own. */
enum service { SERVICE_DYNAMODB, SERVICE_STREAMS, SERVICE_SEARCH, SERVICE_STS, SERVICE_S3 };

struct service_variant {
	bool fips, dual_stack;
};

/* Which of the first three serves this X-Amz-Target? */
enum service service_host_of_target(const char *target);

#define SERVICE_HOST_SCALING_TARGET "AnyScaleFrontendService." /* how those of Application Auto Scaling begin */

struct service_protocol {
	const char *signing_name, *content_type;
};

struct service_protocol service_host_protocol(const char *target);

/* "https://HOST", to be freed.  An unknown region counts as one of the commercial partition. */
char *service_host_url(enum service service, const char *region, struct service_variant variant);

/*
 * The region of one of DynamoDB's own hosts, to be freed; NULL for any other host, such as a load balancer's at AWS.
 * Hosts of Streams, of accounts and of VPC endpoints count.  Sets *variant, unless that is NULL.
 */
char *service_host_region(const char *host, struct service_variant *variant);
bool service_host_is_aws(const char *host); /* service_host_region would find one */

/* If url is at one of DynamoDB's own hosts: the URL of that service in the same region, to be freed.  Else NULL. */
char *service_host_beside(const char *url, enum service service);

#endif
