/*
 * s3_endpoint: resolves a bucket's server and region, and whether its name goes into the host name or the path.
 * Settings that the options leave open are resolved as AWS's tools do.
 * Does not: use the network.
 */
#ifndef ARCHIVE_REPO_S3_ENDPOINT_H
#define ARCHIVE_REPO_S3_ENDPOINT_H

#include "aws/service_host.h"
#include "repo/repo.h"

struct s3_endpoint {
	char *server, *host, *root; /* "http://host:port", the Host header, "" or "/bucket" */
	char *region;

	/* private */
	char *bucket, *endpoint;        /* endpoint NULL: AWS's endpoint for the region */
	struct service_variant variant; /* of that */
	bool path_style;
};

bool s3_endpoint_is_bucket_name(const char *name); /* is it a valid name? */

/*
 * Returns false, after appending one line to why, if the bucket or the options are invalid.  Call s3_endpoint_fini in
 * either case.
 */
bool s3_endpoint_init(struct s3_endpoint *p, const struct repo_options *o, const char *bucket, struct buf *why);
void s3_endpoint_copy(struct s3_endpoint *p, const struct s3_endpoint *from);
void s3_endpoint_fini(struct s3_endpoint *p);

/*
 * The server says that the bucket is in this region.  An endpoint of AWS changes with the region.  Any other endpoint
 * stays, so a response cannot redirect requests to a host of its choice.  Returns false if the region is invalid or
 * unchanged.
 */
bool s3_endpoint_change_region(struct s3_endpoint *p, const char *region);

#endif
