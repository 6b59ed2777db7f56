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

#include "repo/repo_impl.h"

struct s3_http;

/*
 * A client for one bucket, which serves r: it fails through repo_fail, and sets what struct repo knows of the server.
 * Every request is refused while no credentials can be found.  Returns NULL, after appending one line to why, if the
 * bucket or the options are invalid.
 */
struct s3_http *s3_http_new(struct repo *r, const struct repo_options *o, const char *bucket, struct buf *why);
/* A client for another thread, which shares the credentials and the rate limit.  Free it before h. */
struct s3_http *s3_http_copy(struct repo *r, const struct s3_http *h);
void s3_http_free(struct s3_http *h); /* NULL is fine */

struct s3_http_request {
	const char *method; /* GET, PUT, DELETE */
	const char *key;    /* of the object; "" for the bucket itself, which responds in XML */
	struct bytes query; /* made by s3_http_param */
	struct bytes body;  /* of a PUT */
	uint64_t from;      /* of a GET: the range of n bytes at this offset; n = 0: everything */
	size_t n;
	struct buf *out; /* of a GET: is replaced by the body of a 2xx response */
	bool optional;   /* the permission may be missing, so do not renew credentials after a refusal */
	bool if_absent;  /* a PUT that fails if the object exists */
};

/* Append "name=value", after a & if query is not empty. */
void s3_http_param(struct buf *query, const char *name, const char *value);

/* With REPO_EXISTS, an earlier attempt of this very request may have written the object. */
enum repo_result s3_http_do(struct s3_http *h, const struct s3_http_request *r);

void s3_http_describe(struct s3_http *h, struct buf *out); /* see repo_describe */

#endif
