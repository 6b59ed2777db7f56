#include "repo/s3_http.h"

#include <assert.h>
#include <openssl/evp.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "aws/s3_xml.h"
#include "aws/sigv4.h"
#include "base/clock.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/wait.h"
#include "client/client_headers.h"
#include "client/client_libcurl.h"
#include "provider/provider.h"
#include "provider/service_config.h"
#include "repo/s3_endpoint.h"

#define RETRY_MS 30000
#define PAUSE_MS 100 /* the longest pause after the first attempt; it doubles with each */
#define PAUSE_MS_MAX 5000
#define CONNECT_MS_MIN 1000
#define CONNECT_MS_MAX 10000
#define SILENCE_S_MAX 30 /* without a byte in either direction */
#define ERROR_BYTES_MAX ((size_t)64 << 10)
#define WHY_BYTES_MAX 1000
#define HEADERS_MAX 12

/* Common to a client and its copies. */
struct shared {
	atomic_uint sharers;
	struct provider *provider;
	char *cacert;
	char *owner, *encryption, *kms_key; /* NULL: the header is not sent */
	uint64_t retry_ms, bytes_per_s;
	_Atomic uint64_t free_us; /* when the rate limit allows the next bytes */
};

struct s3_http {
	struct shared *shared;
	struct client_libcurl lib;
	CURL *curl;
	struct sigv4 *sigv4;
	struct s3_endpoint endpoint;
	struct cred *key;                /* NULL: none was found so far */
	enum provider_result key_result; /* of the last search */
	char key_why[CRED_ERROR_MAX];
	int64_t ahead_s;            /* the server's clock minus ours */
	struct client_headers head; /* of the last response */
	long status;                /* of the last response */
	struct buf error;           /* the body of a response that is not 2xx */
	char curl_error[CURL_ERROR_SIZE], why[WHY_BYTES_MAX];
};

/* --- the bucket */

/* Is s safe as the value of a header?  It comes from a client of the API. */
static bool is_header_value(const char *s)
{
	return s == NULL || *s == '\0' || text_is_token(bytes_str(s), SIZE_MAX);
}

struct s3_http *s3_http_new(const struct repo_options *o, const char *bucket, struct buf *why)
{
	struct s3_http *h = mem_new(sizeof *h);

	if (!client_libcurl_load(&h->lib) || (h->curl = h->lib.init()) == NULL) {
		buf_str(why, CLIENT_LIBCURL_ADVICE);
		free(h);
		return NULL;
	}
	h->shared = mem_new(sizeof *h->shared);
	if (!s3_endpoint_init(&h->endpoint, o, bucket, why))
		goto bad;
	if (!is_header_value(o->owner) || !is_header_value(o->kms_key)) {
		buf_str(why, "the bucket's owner and the id of the KMS key must be printable ASCII without blanks");
		goto bad;
	}
	h->shared->cacert = o->cacert != NULL
	                            ? mem_str(o->cacert)
	                            : service_config_cacert(&(struct service_config){ .profile = o->profile });
	h->shared->owner = mem_str_or_null(o->owner);
	h->shared->encryption = mem_str_or_null(o->encryption);
	h->shared->kms_key = mem_str_or_null(o->kms_key);
	h->sigv4 = sigv4_new();
	h->shared->provider = provider_new(&(struct provider_opts){
		.profile = o->profile,
		.role = o->role,
		.credentials = o->credentials,
		.region = h->endpoint.region,
		.cacert = h->shared->cacert,
		.router = o->router,
		.session = "ddb-archive",
		.opt_in = "the archive line of the cluster file says: role",
	});
	h->shared->retry_ms = o->retry_ms != 0 ? o->retry_ms : RETRY_MS;
	h->shared->bytes_per_s = o->bytes_per_s;
	buf_init(&h->error, ERROR_BYTES_MAX);
	return h;
bad:
	s3_http_free(h);
	return NULL;
}

struct s3_http *s3_http_copy(const struct s3_http *h)
{
	struct s3_http *copy = mem_new(sizeof *copy);

	*copy = (struct s3_http){ .shared = h->shared, .lib = h->lib, .sigv4 = sigv4_new(), .ahead_s = h->ahead_s };
	atomic_fetch_add(&h->shared->sharers, 1);
	copy->curl = h->lib.init();
	assert(copy->curl != NULL); /* after the first, only a lack of memory makes it fail */
	s3_endpoint_copy(&copy->endpoint, &h->endpoint);
	buf_init(&copy->error, ERROR_BYTES_MAX);
	return copy;
}

static void release_shared(struct shared *s)
{
	if (atomic_fetch_sub(&s->sharers, 1) > 0)
		return;
	provider_free(s->provider);
	free(s->cacert);
	free(s->owner);
	free(s->encryption);
	free(s->kms_key);
	free(s);
}

void s3_http_free(struct s3_http *h)
{
	if (h == NULL)
		return;
	h->lib.cleanup(h->curl);
	sigv4_free(h->sigv4);
	cred_free(h->key);
	client_headers_fini(&h->head);
	buf_fini(&h->error);
	s3_endpoint_fini(&h->endpoint);
	release_shared(h->shared);
	free(h);
}

uint64_t s3_http_server_hash(const struct s3_http *h)
{
	return bytes_fnv(bytes_fnv(BYTES_FNV, bytes_str(h->endpoint.server)), bytes_str(h->endpoint.root));
}

const char *s3_http_why(const struct s3_http *h)
{
	return h->why;
}

enum repo_result s3_http_full_as(const struct s3_http *h)
{
	return h->status >= 500 ? REPO_UNAVAILABLE : h->status == 403 ? REPO_REFUSED : REPO_FAILED;
}

enum repo_result s3_http_fail(struct s3_http *h, const char *why)
{
	snprintf(h->why, sizeof h->why, "%s%s: %s", h->endpoint.server, h->endpoint.root, why);
	return REPO_FAILED;
}

void s3_http_param(struct buf *query, const char *name, const char *value)
{
	if (query->n > 0)
		buf_u8(query, '&');
	buf_str(query, name);
	buf_u8(query, '=');
	sigv4_encode(query, bytes_str(value), false);
}

/* --- one attempt */

static void md5(struct bytes body, char out[25])
{
	uint8_t raw[EVP_MAX_MD_SIZE];
	unsigned n = 0;
	int ok = EVP_Digest(body.p, body.n, raw, &n, EVP_md5(), NULL);

	assert(ok && n == 16);
	EVP_EncodeBlock((unsigned char *)out, raw, 16);
}

static uint64_t server_us(const struct s3_http *h)
{
	return clock_wall_us() + (uint64_t)(h->ahead_s * 1000000);
}

/* refused: the server has refused h->key.  Returns true if the key has changed. */
static bool update_key(struct s3_http *h, bool refused)
{
	bool changed;

	h->key_result = provider_update(h->shared->provider, server_us(h), &h->key, refused, &changed, h->key_why);
	return changed;
}

/* libcurl enforces the rate limit within one long transfer; this enforces it across transfers and threads. */
static void limit_rate(struct shared *s, uint64_t bytes)
{
	uint64_t now_us, free_us;

	if (s->bytes_per_s == 0)
		return;
	now_us = clock_us();
	free_us = s->free_us;
	while (!atomic_compare_exchange_weak(&s->free_us, &free_us,
	                                     MAX(free_us, now_us) + bytes * 1000000 / s->bytes_per_s))
		;
	if (free_us > now_us)
		wait_sleep_us(free_us - now_us);
}

/* The headers of r for libcurl, signed with the current time. */
static struct curl_slist *sign(struct s3_http *h, const struct s3_http_request *r, const struct cred_key *key,
                               const char *path, bool put)
{
	int64_t now_s = (int64_t)(server_us(h) / 1000000);
	char date[SIGV4_DATE_BYTES], hash[SIGV4_HASH_BYTES], sum[25];
	struct httpmsg_header headers[HEADERS_MAX];
	struct sigv4_req signs = { bytes_str(r->method), bytes_str(path), bytes_str(r->query), headers, 0, BYTES_NONE };
	struct buf auth = { 0 };
	char range[64];
	struct curl_slist *list = NULL;
	size_t n = 0;

	sigv4_date(now_s, date);
	sigv4_hash(r->body, hash);
	headers[n++] = (struct httpmsg_header){ BYTES_LIT("Host"), bytes_str(h->endpoint.host) };
	headers[n++] = (struct httpmsg_header){ BYTES_LIT("x-amz-date"), bytes_str(date) };
	headers[n++] = (struct httpmsg_header){ BYTES_LIT("x-amz-content-sha256"), bytes_str(hash) };
	if (key->token.n > 0)
		headers[n++] = (struct httpmsg_header){ BYTES_LIT("x-amz-security-token"), key->token };
	if (put) {
		md5(r->body, sum);
		headers[n++] = (struct httpmsg_header){ BYTES_LIT("Content-MD5"), bytes_str(sum) };
		if (!r->overwrites)
			headers[n++] = (struct httpmsg_header){ BYTES_LIT("If-None-Match"), BYTES_LIT("*") };
	}
	if (put && h->shared->encryption != NULL)
		headers[n++] = (struct httpmsg_header){ BYTES_LIT("x-amz-server-side-encryption"),
			                                bytes_str(h->shared->encryption) };
	if (put && h->shared->kms_key != NULL)
		headers[n++] = (struct httpmsg_header){ BYTES_LIT("x-amz-server-side-encryption-aws-kms-key-id"),
			                                bytes_str(h->shared->kms_key) };
	if (h->shared->owner != NULL)
		headers[n++] = (struct httpmsg_header){ BYTES_LIT("x-amz-expected-bucket-owner"),
			                                bytes_str(h->shared->owner) };
	if (r->n > 0) {
		snprintf(range, sizeof range, "bytes=%llu-%llu", (unsigned long long)r->from,
		         (unsigned long long)(r->from + r->n - 1));
		headers[n++] = (struct httpmsg_header){ BYTES_LIT("Range"), bytes_str(range) };
	}
	signs.headers_n = n;
	signs.body_hash = bytes_str(hash);
	sigv4_sign(h->sigv4, &signs, key, (struct sigv4_scope){ bytes_str(h->endpoint.region), BYTES_LIT("s3") }, now_s,
	           &auth);
	headers[n++] = (struct httpmsg_header){ BYTES_LIT("Authorization"), buf_view(&auth) };
	for (size_t i = 0; i < n; i++) {
		char *line = mem_fmt("%.*s: %.*s", BYTES_ARG(headers[i].name), BYTES_ARG(headers[i].value));

		list = h->lib.append(list, line);
		free(line);
	}
	buf_fini(&auth);
	return h->lib.append(list, "Content-Type:");
}

struct answer {
	struct s3_http *h;
	struct buf *out;
};

static size_t on_body(char *at, size_t one, size_t n, void *arg)
{
	struct answer *a = arg;
	long status = 0;

	a->h->lib.getinfo(a->h->curl, CURLINFO_RESPONSE_CODE, &status);
	if (status / 100 != 2) {
		buf_put(&a->h->error, at, one * n); /* a longer body is truncated */
		return one * n;
	}
	limit_rate(a->h->shared, one * n);
	buf_put(a->out, at, one * n);
	return a->out->over ? 0 : one * n;
}

bool s3_http_made_delete_marker(struct s3_http *h)
{
	const char *marker = client_headers_get(&h->head, "x-amz-delete-marker");

	return marker != NULL && strcmp(marker, "true") == 0;
}

bool s3_http_ignored_encryption(struct s3_http *h)
{
	return h->shared->encryption != NULL && client_headers_get(&h->head, "x-amz-server-side-encryption") == NULL;
}

/* What to do after an attempt. */
enum next { DONE, AGAIN, AGAIN_BY_ITS_CLOCK, AGAIN_WITH_A_NEW_KEY, AGAIN_IN_ITS_REGION };

static enum next fail_request(struct s3_http *h, const struct s3_http_request *r, enum repo_result *result,
                              enum repo_result what, const char *why)
{
	snprintf(h->why, sizeof h->why, "%s%s/%s: %s", h->endpoint.server, h->endpoint.root, r->key, why);
	*result = what;
	return what == REPO_UNAVAILABLE ? AGAIN : DONE;
}

static enum next classify_curl_error(struct s3_http *h, const struct s3_http_request *r, CURLcode code, bool over,
                                     enum repo_result *result)
{
	const char *why = h->curl_error[0] != '\0' ? h->curl_error : h->lib.strerror(code);

	switch (code) {
	case CURLE_PEER_FAILED_VERIFICATION:
	case CURLE_SSL_CACERT_BADFILE:
	case CURLE_SSL_CERTPROBLEM:
	case CURLE_SSL_ISSUER_ERROR:
		return fail_request(h, r, result, REPO_REFUSED, why);
	case CURLE_WRITE_ERROR:
	case CURLE_OUT_OF_MEMORY:
	case CURLE_URL_MALFORMAT:
		return fail_request(h, r, result, REPO_FAILED, over ? "the answer is larger than expected" : why);
	default:
		return fail_request(h, r, result, REPO_UNAVAILABLE, why);
	}
}

/* How many seconds the server's clock is ahead of the time that we signed with. */
static int64_t clock_skew_s(struct s3_http *h)
{
	const char *date = client_headers_get(&h->head, "Date");
	time_t t = date != NULL ? h->lib.getdate(date, NULL) : -1;

	return t <= 0 ? 0 : (int64_t)t - (int64_t)(clock_wall_us() / 1000000) - h->ahead_s;
}

void s3_http_describe(struct s3_http *h, struct buf *out)
{
	const struct cred_key *key;
	int64_t ahead_s = client_headers_get(&h->head, "Date") != NULL ? clock_skew_s(h) + h->ahead_s : 0;

	buf_fmt(out, "server %s%s, region %s\n", h->endpoint.server, h->endpoint.root, h->endpoint.region);
	update_key(h, false);
	key = h->key != NULL ? cred_first(h->key) : NULL;
	if (key == NULL)
		buf_fmt(out, "no key: %s\n", h->key_why);
	else
		buf_fmt(out, "key %.*s (%.*s)\n", BYTES_ARG(key->id), BYTES_ARG(key->profile));
	if (client_headers_get(&h->head, "Date") == NULL)
		buf_str(out, "no answer that tells the time\n");
	else if (ahead_s >= -1 && ahead_s <= 1)
		buf_str(out, "clocks agree\n");
	else
		buf_fmt(out, "the server's clock is %lld s %s\n", (long long)(ahead_s < 0 ? -ahead_s : ahead_s),
		        ahead_s < 0 ? "behind" : "ahead");
}

/* The credentials may have expired, or our clock may be wrong. */
static enum next classify_refusal(struct s3_http *h, const struct s3_http_request *r, const char *why,
                                  enum repo_result *result)
{
	int64_t ahead_s = clock_skew_s(h);

	fail_request(h, r, result, REPO_REFUSED, why);
	if (ahead_s < SIGV4_CLOCK_WRONG_S && ahead_s > -SIGV4_CLOCK_WRONG_S)
		return r->optional ? DONE : AGAIN_WITH_A_NEW_KEY;
	h->ahead_s += ahead_s;
	return AGAIN_BY_ITS_CLOCK;
}

/* A redirect or a client error.  The bucket may be in another region. */
static enum next classify_region(struct s3_http *h, const struct s3_http_request *r, const struct s3_xml_error *e,
                                 const char *what, enum repo_result *result)
{
	const char *told = client_headers_get(&h->head, "x-amz-bucket-region"),
		   *region = told != NULL ? told : e->region;
	char why[WHY_BYTES_MAX / 2 + 200];

	if (region[0] != '\0' && strcmp(region, h->endpoint.region) != 0)
		snprintf(why, sizeof why, "%.300s; the bucket is in the region %.64s, not %.64s", what, region,
		         h->endpoint.region);
	else if (strcmp(e->code, "AuthorizationHeaderMalformed") == 0)
		snprintf(why, sizeof why, "%.300s; does the server want another region than %.64s?", what,
		         h->endpoint.region);
	else
		return fail_request(h, r, result, REPO_FAILED, what);
	fail_request(h, r, result, REPO_FAILED, why);
	return s3_endpoint_change_region(&h->endpoint, region) ? AGAIN_IN_ITS_REGION : DONE;
}

/*
 * S3 has no error for a full bucket, so each server has its own:
 *	Ceph    403 QuotaExceeded, 507 InsufficientCapacity
 *	MinIO   400 XMinioAdminBucketQuotaExceeded, 507 XMinioStorageFull
 *	Garage  403 AccessDenied, with a message that the "quota is reached"
 * A 429 or 503 that mentions a quota limits the rate of requests.  SeaweedFS responds with 500 InternalError, as
 * for any other failure, so its quota is not recognized.
 */
static bool is_full(long status, const struct s3_xml_error *e)
{
	return status == 507 ||
	       (status != 429 && status != 503 &&
	        (strcasestr(e->code, "quota") != NULL || strstr(e->message, "quota is reached") != NULL));
}

static enum next classify_status(struct s3_http *h, const struct s3_http_request *r, long status,
                                 enum repo_result *result)
{
	char why[WHY_BYTES_MAX / 2];
	struct s3_xml_error e;

	s3_xml_error(buf_view(&h->error), &e);
	snprintf(why, sizeof why, "%ld %s%s%s", status, e.code[0] != '\0' ? e.code : "without S3's reason",
	         e.message[0] != '\0' ? ": " : "", e.message);
	if (status == 412)
		return fail_request(h, r, result, REPO_EXISTS, why);
	if (strcmp(e.code, "InvalidObjectState") == 0)
		return fail_request(h, r, result, REPO_COLD, why);
	if (strcmp(r->method, "PUT") == 0 && is_full(status, &e))
		return fail_request(h, r, result, REPO_FULL, why);
	if (status == 404 && strcmp(e.code, "NoSuchBucket") == 0)
		return fail_request(h, r, result, REPO_NO_BUCKET, why);
	if (status == 404 && (strcmp(e.code, "NoSuchKey") == 0 || strcmp(e.code, "NoSuchVersion") == 0))
		return fail_request(h, r, result, REPO_ABSENT, "no such object");
	if (strcmp(e.code, "ExpiredToken") == 0 || strcmp(e.code, "InvalidToken") == 0 ||
	    strcmp(e.code, "TokenRefreshRequired") == 0) {
		snprintf(why, sizeof why,
		         "%ld %s: the credentials have expired; ddb-archive(8) says which keys can be renewed", status,
		         e.code);
		fail_request(h, r, result, REPO_REFUSED, why);
		return AGAIN_WITH_A_NEW_KEY;
	}
	if (status == 401 || status == 403)
		return classify_refusal(h, r, why, result);
	if ((status >= 500 && status != 501) || status == 408 || status == 409 || status == 429 ||
	    strcmp(e.code, "RequestTimeout") == 0)
		return fail_request(h, r, result, REPO_UNAVAILABLE, why);
	return classify_region(h, r, &e, why, result);
}

/* S3 sends the status 200 before it produces a listing, and may still fail. */
static enum next classify_listing(struct s3_http *h, const struct s3_http_request *r, struct bytes list,
                                  enum repo_result *result)
{
	char why[WHY_BYTES_MAX / 2];
	struct s3_xml_error e;

	if (!s3_xml_error(list, &e))
		return fail_request(h, r, result, REPO_UNAVAILABLE, "200, but the answer is not XML");
	snprintf(why, sizeof why, "200, but %s: %s", e.code, e.message);
	return e.code[0] != '\0' ? fail_request(h, r, result, REPO_UNAVAILABLE, why) : DONE;
}

static void configure_curl(struct s3_http *h, const struct s3_http_request *r, struct answer *a, const char *url,
                           struct curl_slist *headers, bool put)
{
	uint64_t silence_s = h->shared->retry_ms / 1000 + 1;
	CURL *c = h->curl;

	h->lib.reset(c);
	h->lib.setopt(c, CURLOPT_PATH_AS_IS, 1L);
	client_libcurl_prepare(&h->lib, c, url, h->shared->cacert);
	h->lib.setopt(c, CURLOPT_HTTPHEADER, headers);
	h->lib.setopt(c, CURLOPT_ERRORBUFFER, h->curl_error);
	h->lib.setopt(c, CURLOPT_HEADERFUNCTION, client_headers_add);
	h->lib.setopt(c, CURLOPT_HEADERDATA, &h->head);
	h->lib.setopt(c, CURLOPT_WRITEFUNCTION, on_body);
	h->lib.setopt(c, CURLOPT_WRITEDATA, a);
	h->lib.setopt(c, CURLOPT_CONNECTTIMEOUT_MS,
	              (long)MIN(MAX(h->shared->retry_ms, CONNECT_MS_MIN), CONNECT_MS_MAX));
	h->lib.setopt(c, CURLOPT_LOW_SPEED_LIMIT, 1L);
	h->lib.setopt(c, CURLOPT_LOW_SPEED_TIME, (long)(silence_s < SILENCE_S_MAX ? silence_s : SILENCE_S_MAX));
	if (h->shared->bytes_per_s > 0) {
		h->lib.setopt(c, CURLOPT_MAX_SEND_SPEED_LARGE, (curl_off_t)h->shared->bytes_per_s);
		h->lib.setopt(c, CURLOPT_MAX_RECV_SPEED_LARGE, (curl_off_t)h->shared->bytes_per_s);
	}
	if (put) {
		h->lib.setopt(c, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)r->body.n);
		h->lib.setopt(c, CURLOPT_POSTFIELDS, r->body.n > 0 ? (const char *)r->body.p : "");
		/*
		 * libcurl silently resends a request if a reused connection closes without a response, although the
		 * server may have stored the object.  That is harmless only if the PUT has no condition.
		 */
		if (!r->overwrites)
			h->lib.setopt(c, CURLOPT_FRESH_CONNECT, 1L);
	}
	h->lib.setopt(c, CURLOPT_CUSTOMREQUEST, r->method);
}

/* The percent-encoded path of the request. */
static char *path_of(const struct s3_http *h, const char *key)
{
	struct buf path = { 0 };

	buf_fmt(&path, "%s/", h->endpoint.root);
	sigv4_encode(&path, bytes_str(key), true);
	buf_u8(&path, 0);
	return (char *)path.p;
}

static enum next attempt(struct s3_http *h, const struct s3_http_request *r, const struct cred_key *key,
                         struct buf *out, enum repo_result *result)
{
	bool put = strcmp(r->method, "PUT") == 0;
	char *path = path_of(h, r->key),
	     *url = mem_fmt("%s%s%s%s", h->endpoint.server, path, r->query[0] != '\0' ? "?" : "", r->query);
	struct curl_slist *headers = sign(h, r, key, path, put);
	struct answer a = { .h = h, .out = out };
	enum next next = DONE;
	size_t n = out->n;
	CURLcode code;

	client_headers_fini(&h->head);
	buf_clear(&h->error);
	h->curl_error[0] = '\0';
	configure_curl(h, r, &a, url, headers, put);
	code = h->lib.perform(h->curl);
	h->lib.getinfo(h->curl, CURLINFO_RESPONSE_CODE, &h->status);
	*result = REPO_OK;
	if (code != CURLE_OK)
		next = classify_curl_error(h, r, code, out->over || h->head.bytes > CLIENT_HEADERS_BYTES_MAX, result);
	else if (h->status / 100 != 2)
		next = classify_status(h, r, h->status, result);
	else if (r->key[0] == '\0')
		next = classify_listing(h, r, out->n > n ? (struct bytes){ out->p + n, out->n - n } : BYTES_NONE,
		                        result);
	h->lib.setopt(h->curl, CURLOPT_HTTPHEADER, NULL);
	h->lib.free_all(headers);
	free(path);
	free(url);
	return next;
}

/* --- attempts */

/* There are no credentials, or none to replace those that were refused.  Report why. */
static enum next fail_without_credentials(struct s3_http *h, bool refused, enum repo_result *result)
{
	size_t n = refused ? strlen(h->why) : 0;
	enum provider_result trouble = h->key_result;

	if (trouble == PROVIDER_OK)
		return DONE;
	snprintf(h->why + n, sizeof h->why - n, "%s%s", refused ? "; there is no new key: " : "", h->key_why);
	*result = trouble == PROVIDER_UNAVAILABLE ? REPO_UNAVAILABLE : REPO_REFUSED;
	return trouble == PROVIDER_UNAVAILABLE ? AGAIN : DONE;
}

/* Try each remedy at most once.  Returns DONE or AGAIN. */
static enum next attempt_with_remedies(struct s3_http *h, const struct s3_http_request *r, struct buf *out,
                                       enum repo_result *result)
{
	unsigned tried = 0;
	size_t n = out->n;

	for (;;) {
		enum next next;

		update_key(h, false);
		if (h->key == NULL)
			return fail_without_credentials(h, false, result);
		out->n = n;
		next = attempt(h, r, cred_first(h->key), out, result);
		if (next == DONE || next == AGAIN)
			return next;
		if (tried & 1u << next)
			return DONE;
		tried |= 1u << next;
		if (next == AGAIN_WITH_A_NEW_KEY && !update_key(h, true))
			return fail_without_credentials(h, true, result);
	}
}

enum repo_result s3_http_do(struct s3_http *h, const struct s3_http_request *r, struct buf *out)
{
	enum repo_result result = REPO_REFUSED;
	uint64_t end_ms = 0;
	size_t n = out->n;

	for (uint64_t retries = 0;; retries++) {
		uint64_t now, most_ms = wait_backoff(PAUSE_MS, PAUSE_MS_MAX, retries);
		enum next next;

		limit_rate(h->shared, r->body.n);
		out->n = n;
		next = attempt_with_remedies(h, r, out, &result);
		if (next == DONE)
			break;
		now = clock_ms();
		if (end_ms == 0)
			end_ms = now + h->shared->retry_ms;
		if (now >= end_ms)
			break;
		wait_sleep_ms(wait_jitter(most_ms < end_ms - now ? most_ms : end_ms - now));
	}
	return result;
}
