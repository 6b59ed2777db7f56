/*
 * s3_http: sends one signed request to an S3 bucket, with retries.
 * A PUT that exceeds a quota is not retried.
 * Any other request is signed anew and retried, with exponential backoff and jitter, if it gets no response, a 5xx,
 * 408, 409 or 429, or a listing that is not XML.  A refusal is final except in three cases, each of which gets one
 * immediate retry:
 *   - the response's Date shows that our clock is wrong;
 *   - newer credentials are available (provider.h);
 *   - the response names another region (s3_endpoint.h).
 * Does not: follow a Location header, interpret 2xx responses.
 */
#ifndef ARCHIVE_REPO_S3_HTTP_H
#define ARCHIVE_REPO_S3_HTTP_H

#include "base/bytes.h"
#include "repo/repo.h"

#define S3_HTTP_PAGE_BYTES_MAX ((size_t)16 << 20) /* of a listing, which has up to 1,000 objects */

struct s3_http;

/*
 * A client for one bucket.  Every request is refused while no credentials can be found.  Returns NULL, after appending
 * one line to why, if the bucket or the options are invalid.
 */
struct s3_http *s3_http_new(const struct repo_options *o, const char *bucket, struct buf *why);
/* A client for another thread, which shares the credentials and the rate limit. */
struct s3_http *s3_http_copy(const struct s3_http *h);
void s3_http_free(struct s3_http *h); /* NULL is fine */

struct s3_http_request {
	const char *method; /* GET, PUT, DELETE */
	const char *key;    /* of the object; "" for the bucket itself, which responds in XML */
	const char *query;  /* percent-encoded by s3_http_param, or "" */
	struct bytes body;  /* of a PUT */
	uint64_t from;      /* of a GET: the range of n bytes at this offset; n = 0: everything */
	size_t n;
	bool optional;   /* the permission may be missing, so do not renew credentials after a refusal */
	bool overwrites; /* otherwise a PUT fails if the object exists */
};

/* Append "name=value", after a & if query is not empty. */
void s3_http_param(struct buf *query, const char *name, const char *value);

/*
 * Send r, and append the body of a 2xx response to out.  After a failure s3_http_why has the reason.
 *   REPO_EXISTS  another object is in the way of a PUT; an earlier attempt of this request may have written it
 *   REPO_ABSENT  there is no such object
 */
enum repo_result s3_http_do(struct s3_http *h, const struct s3_http_request *r, struct buf *out);
uint64_t s3_http_server_hash(const struct s3_http *h); /* of the bucket's URL */
const char *s3_http_why(const struct s3_http *h);
enum repo_result s3_http_full_as(const struct s3_http *h);         /* after REPO_FULL: see repo_general */
enum repo_result s3_http_fail(struct s3_http *h, const char *why); /* sets s3_http_why; returns REPO_FAILED */
/* Did the last request, a DELETE, create a delete marker?  Then the bucket is versioned. */
bool s3_http_made_delete_marker(struct s3_http *h);
bool s3_http_ignored_encryption(struct s3_http *h); /* the response to the last PUT does not confirm it */

void s3_http_describe(struct s3_http *h, struct buf *out); /* see repo_describe */

#endif
