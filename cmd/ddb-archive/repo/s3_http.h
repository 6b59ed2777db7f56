/*
 * s3_http: one request to a bucket of an S3-compatible server, signed, and sent again while that may help.
 * Sent again, with a fresh signature after a random time, is what got no answer, a 5xx, 408, 409 or 429, or a list that
 * is not XML.  A refusal is final, but for three cases, in each of which the request is sent once more at once: the
 * answer's Date shows that our clock is wrong; there is a newer key (s3_key.h); the answer names another region
 * (s3_place.h).
 * Does not: go where a Location header points, know what 2xx answers mean.
 */
#ifndef ARCHIVE_REPO_S3_HTTP_H
#define ARCHIVE_REPO_S3_HTTP_H

#include "base/bytes.h"
#include "repo/repo.h"

#define S3_HTTP_PAGE_BYTES_MAX ((size_t)16 << 20) /* of a list; S3 lists 1,000 objects at once */

struct s3_http;

/*
 * A bucket, with the endpoint and the limits that o has.  While there is no key, every request is refused.
 * NULL: bucket or options make no sense; one line is appended to why.
 */
struct s3_http *s3_http_new(const struct repo_options *o, const char *bucket, struct buf *why);
void s3_http_free(struct s3_http *h); /* NULL is fine */

struct s3_http_request {
	const char *method; /* GET, PUT, DELETE */
	const char *key;    /* of the object; "" is the bucket itself, whose answers are XML */
	const char *query;  /* percent-encoded by s3_http_param, or "" */
	struct bytes body;  /* of a PUT, which fails if there is such an object */
	uint64_t from;      /* of a GET: only the n bytes that begin here; n = 0: all */
	size_t n;
	bool optional; /* the key need not be allowed to do this, so a refusal is no reason to renew it */
};

/* Append "name=value", after a & if query is not empty. */
void s3_http_param(struct buf *query, const char *name, const char *value);

/*
 * Send r.  The body of a 2xx answer is appended to out.
 * REPO_EXISTS: PUT, the object exists, perhaps by an earlier attempt of this very request.  REPO_ABSENT: there is no
 * such object.  Whatever is not REPO_OK has its reason in s3_http_why.
 */
enum repo_result s3_http_do(struct s3_http *h, const struct s3_http_request *r, struct buf *out);
const char *s3_http_why(const struct s3_http *h);
enum repo_result s3_http_fail(struct s3_http *h, const char *why); /* sets s3_http_why; returns REPO_FAILED */
/* the last request, a DELETE, has made a delete marker: the bucket is versioned */
bool s3_http_made_delete_marker(struct s3_http *h);
void s3_http_describe(struct s3_http *h, struct buf *out); /* repo_describe */

#endif
