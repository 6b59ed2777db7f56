/*
 * s3_place: where a bucket is: its server, its region, and whether its name is in the host or in the path.
 * What the options leave open is looked for as AWS's tools do.  Source: AWS SDKs and Tools Reference Guide,
 * "Service-specific endpoints".
 * Does not: contact anybody.
 */
#ifndef ARCHIVE_REPO_S3_ENDPOINT_H
#define ARCHIVE_REPO_S3_ENDPOINT_H

#include "repo/repo.h"

struct s3_endpoint {
	char *server, *host, *root; /* "http://host:port", the Host header, "" or "/bucket" */
	char *region;

	/* private */
	char *bucket, *endpoint; /* endpoint NULL: AWS's own for the region */
	bool path_style;
};

bool s3_endpoint_is_bucket_name(const char *name); /* can a bucket have this name? */

/* False: bucket or options make no sense; one line is appended to why.  s3_endpoint_fini in either case. */
bool s3_endpoint_init(struct s3_endpoint *p, const struct repo_options *o, const char *bucket, struct buf *why);
void s3_endpoint_fini(struct s3_endpoint *p);

/*
 * The server says that the bucket is in this region.  AWS's own endpoint changes with it; any other stays, so no answer
 * can send requests to a host of its choice.  False: that is no region, or the same one.
 */
bool s3_endpoint_change_region(struct s3_endpoint *p, const char *region);

/*
 * The endpoint that the environment or the profile gives for a service, "s3" or "sts"; to be freed.  NULL: none.
 * One that is given for all services is passed over if it is DynamoDB's: AWS_ENDPOINT_URL_DYNAMODB, or o->router.
 */
char *s3_endpoint_configured(const struct repo_options *o, const char *service);
char *s3_endpoint_of_aws(const char *service, const char *region); /* AWS's own endpoint; to be freed */

#endif
