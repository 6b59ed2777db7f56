#include "repo/s3_http.h"

#include <assert.h>
#include <inttypes.h>
#include <openssl/evp.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "aws/s3_xml.h"
#include "aws/sigv4.h"
#include "base/clock.h"
#include "base/hash.h"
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
#define HEADERS_MAX 12

/* Common to a client and its copies. */
struct shared {
	const struct s3_http *original; /* frees this */
	struct provider *provider;
	char *cacert;
	struct bytes owner, encryption, kms_key; /* owned values of headers; empty: it is not sent */
	uint64_t retry_ms, silence_ms, bytes_per_s;
	_Atomic uint64_t free_us; /* when the rate limit allows the next bytes */
};

/* How the cause of a failed attempt may be removed at once. */
enum remedy { NO_REMEDY, SERVER_CLOCK, NEW_KEY, OTHER_REGION };

struct s3_http {
	struct repo *repo;
	struct shared *shared;
	struct client_libcurl lib;
	CURL *curl;
	struct sigv4 *sigv4;
	struct s3_endpoint endpoint;
	struct cred *key;                /* NULL: none was found so far */
	enum provider_result key_result; /* of the last search */
	char key_why[CRED_ERROR_MAX];
	int64_t ahead_s; /* the server's clock minus ours */

	/* Of the last attempt: */
	const struct s3_http_request *request;
	struct client_headers head;
	struct buf error; /* the body of a response that is not 2xx */
	char curl_error[CURL_ERROR_SIZE];
	enum remedy remedy;
};

/* --- the bucket */

/* Is s safe as the value of a header?  It comes from a client of the API. */
static bool is_header_value(const char *s)
{
	return s == NULL || *s == '\0' || text_is_token(bytes_str(s), SIZE_MAX);
}

static struct bytes copy_value(const char *s)
{
	return bytes_copy(bytes_str(s != NULL ? s : ""));
}

struct s3_http *s3_http_new(struct repo *r, const struct repo_options *o, const char *bucket, struct buf *why)
{
	struct s3_http *h = mem_new(sizeof *h);

	if (!client_libcurl_load(&h->lib) || (h->curl = h->lib.init()) == NULL) {
		buf_str(why, CLIENT_LIBCURL_ADVICE);
		free(h);
		return NULL;
	}
	h->repo = r;
	h->shared = mem_new(sizeof *h->shared);
	h->shared->original = h;
	if (!s3_endpoint_init(&h->endpoint, o, bucket, why))
		goto bad;
	if (!is_header_value(o->owner) || !is_header_value(o->kms_key)) {
		buf_str(why, "the bucket's owner and the id of the KMS key must be printable ASCII without blanks");
		goto bad;
	}
	h->shared->cacert = o->cacert != NULL
	                            ? mem_str(o->cacert)
	                            : service_config_cacert(&(struct service_config){ .profile = o->profile });
	h->shared->owner = copy_value(o->owner);
	h->shared->encryption = copy_value(o->encryption);
	h->shared->kms_key = copy_value(o->kms_key);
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
	h->shared->silence_ms = o->silence_ms != 0 ? o->silence_ms : h->shared->retry_ms;
	h->shared->bytes_per_s = o->bytes_per_s;
	buf_init(&h->error, ERROR_BYTES_MAX);
	r->server = bytes_fnv(bytes_fnv(BYTES_FNV, bytes_str(h->endpoint.server)), bytes_str(h->endpoint.root));
	return h;
bad:
	s3_http_free(h);
	return NULL;
}

struct s3_http *s3_http_copy(struct repo *r, const struct s3_http *h)
{
	struct s3_http *copy = mem_new(sizeof *copy);

	*copy = (struct s3_http){ r, h->shared, h->lib, .sigv4 = sigv4_new(), .ahead_s = h->ahead_s };
	copy->curl = h->lib.init();
	assert(copy->curl != NULL); /* after the first, only a lack of memory makes it fail */
	s3_endpoint_copy(&copy->endpoint, &h->endpoint);
	buf_init(&copy->error, ERROR_BYTES_MAX);
	return copy;
}

static void free_shared(struct shared *s)
{
	provider_free(s->provider);
	free(s->cacert);
	free((void *)s->owner.p);
	free((void *)s->encryption.p);
	free((void *)s->kms_key.p);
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
	if (h->shared->original == h)
		free_shared(h->shared);
	free(h);
}

void s3_http_param(struct buf *query, const char *name, const char *value)
{
	if (query->n > 0)
		buf_u8(query, '&');
	buf_str(query, name);
	buf_u8(query, '=');
	sigv4_encode(query, bytes_str(value), false);
}

/* --- the request */

static void md5_base64(struct bytes body, char out[25])
{
	uint8_t raw[HASH_MD5_BYTES];
	struct hash_md5 md5;

	hash_md5_init(&md5);
	hash_md5_add(&md5, body);
	hash_md5_end(&md5, raw);
	EVP_EncodeBlock((unsigned char *)out, raw, sizeof raw);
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

struct headers {
	struct httpmsg_header v[HEADERS_MAX];
	size_t n;
	struct curl_slist *list; /* the same, for libcurl */
};

/* A header whose value is empty is left out. */
static void add_header(struct s3_http *h, struct headers *all, const char *name, struct bytes value)
{
	char *line;

	if (value.n == 0)
		return;
	all->v[all->n++] = (struct httpmsg_header){ bytes_str(name), value };
	line = mem_fmt("%s: %.*s", name, BYTES_ARG(value));
	all->list = h->lib.append(all->list, line);
	free(line);
}

/* The headers of the request, signed with the current time. */
static struct curl_slist *sign(struct s3_http *h, const char *path, bool put)
{
	const struct s3_http_request *r = h->request;
	const struct cred_key *key = cred_first(h->key);
	int64_t now_s = (int64_t)(server_us(h) / 1000000);
	char date[SIGV4_DATE_BYTES], hash[SIGV4_HASH_BYTES], sum[25], range[64];
	struct headers all = { .n = 0 };
	struct buf auth = { 0 };

	sigv4_date(now_s, date);
	sigv4_hash(r->body, hash);
	add_header(h, &all, "Host", bytes_str(h->endpoint.host));
	add_header(h, &all, "x-amz-date", bytes_str(date));
	add_header(h, &all, "x-amz-content-sha256", bytes_str(hash));
	add_header(h, &all, "x-amz-security-token", key->token);
	add_header(h, &all, "x-amz-expected-bucket-owner", h->shared->owner);
	if (put) {
		md5_base64(r->body, sum);
		add_header(h, &all, "Content-MD5", bytes_str(sum));
		add_header(h, &all, "If-None-Match", bytes_str(r->if_absent ? "*" : ""));
		add_header(h, &all, "x-amz-server-side-encryption", h->shared->encryption);
		add_header(h, &all, "x-amz-server-side-encryption-aws-kms-key-id", h->shared->kms_key);
	}
	if (r->n > 0) {
		snprintf(range, sizeof range, "bytes=%" PRIu64 "-%" PRIu64, r->from, r->from + r->n - 1);
		add_header(h, &all, "Range", bytes_str(range));
	}
	sigv4_sign(h->sigv4,
	           &(struct sigv4_req){ bytes_str(r->method), bytes_str(path), r->query, all.v, all.n,
	                                bytes_str(hash) },
	           key, (struct sigv4_scope){ bytes_str(h->endpoint.region), BYTES_LIT("s3") }, now_s, &auth);
	add_header(h, &all, "Authorization", buf_view(&auth));
	buf_fini(&auth);
	return h->lib.append(all.list, "Content-Type:");
}

/* --- the response */

static long status_of(struct s3_http *h)
{
	long status = 0;

	h->lib.getinfo(h->curl, CURLINFO_RESPONSE_CODE, &status);
	return status;
}

static size_t on_body(char *at, size_t one, size_t n, void *arg)
{
	struct s3_http *h = arg;
	struct buf *out = h->request->out;

	if (status_of(h) / 100 != 2 || out == NULL) {
		buf_put(&h->error, at, one * n); /* a longer body is truncated */
		return one * n;
	}
	limit_rate(h->shared, one * n);
	buf_put(out, at, one * n);
	return out->over ? 0 : one * n;
}

static enum repo_result fail_request(struct s3_http *h, enum repo_result result, const char *why)
{
	return repo_fail(h->repo, result, "%s%s/%s: %s", h->endpoint.server, h->endpoint.root, h->request->key, why);
}

static enum repo_result classify_curl_error(struct s3_http *h, CURLcode code)
{
	const char *why = h->curl_error[0] != '\0' ? h->curl_error : h->lib.strerror(code);
	bool over = (h->request->out != NULL && h->request->out->over) || h->head.bytes > CLIENT_HEADERS_BYTES_MAX;

	switch (code) {
	case CURLE_PEER_FAILED_VERIFICATION:
	case CURLE_SSL_CACERT_BADFILE:
	case CURLE_SSL_CERTPROBLEM:
	case CURLE_SSL_ISSUER_ERROR:
		return fail_request(h, REPO_REFUSED, why);
	case CURLE_WRITE_ERROR:
	case CURLE_OUT_OF_MEMORY:
	case CURLE_URL_MALFORMAT:
		return fail_request(h, REPO_FAILED, over ? "the response is larger than expected" : why);
	default:
		return fail_request(h, REPO_UNAVAILABLE, why);
	}
}

/* How many seconds the server's clock is ahead of ours.  Returns false if the last response does not tell. */
static bool find_skew(struct s3_http *h, int64_t *ahead_s)
{
	const char *date = client_headers_get(&h->head, "Date");
	time_t t = date != NULL ? h->lib.getdate(date, NULL) : -1;

	*ahead_s = (int64_t)t - (int64_t)(clock_wall_us() / 1000000);
	return t > 0;
}

void s3_http_describe(struct s3_http *h, struct buf *out)
{
	int64_t ahead_s;
	bool tells_time = find_skew(h, &ahead_s);

	buf_fmt(out, "server %s%s, region %s\n", h->endpoint.server, h->endpoint.root, h->endpoint.region);
	update_key(h, false);
	if (h->key == NULL)
		buf_fmt(out, "no key: %s\n", h->key_why);
	else
		buf_fmt(out, "key %.*s (%.*s)\n", BYTES_ARG(cred_first(h->key)->id),
		        BYTES_ARG(cred_first(h->key)->profile));
	if (!tells_time)
		buf_str(out, "no answer that tells the time\n");
	else if (llabs(ahead_s) <= 1)
		buf_str(out, "clocks agree\n");
	else
		buf_fmt(out, "the server's clock is %lld s %s\n", llabs(ahead_s), ahead_s < 0 ? "behind" : "ahead");
}

/* Our clock may be wrong, or the credentials may have expired. */
static enum repo_result classify_refusal(struct s3_http *h, const char *why)
{
	int64_t ahead_s;

	if (find_skew(h, &ahead_s) && llabs(ahead_s - h->ahead_s) >= SIGV4_CLOCK_WRONG_S) {
		h->ahead_s = ahead_s;
		h->remedy = SERVER_CLOCK;
	} else if (!h->request->optional) {
		h->remedy = NEW_KEY;
	}
	return fail_request(h, REPO_REFUSED, why);
}

/* A redirect or a client error.  The bucket may be in another region. */
static enum repo_result classify_region(struct s3_http *h, const struct s3_xml_error *e, const char *what)
{
	const char *told = client_headers_get(&h->head, "x-amz-bucket-region"),
		   *region = told != NULL ? told : e->region;
	char why[REPO_WHY_BYTES_MAX / 2];

	if (region[0] != '\0' && strcmp(region, h->endpoint.region) != 0)
		snprintf(why, sizeof why, "%.300s; the bucket is in the region %.64s, not %.64s", what, region,
		         h->endpoint.region);
	else if (strcmp(e->code, "AuthorizationHeaderMalformed") == 0)
		snprintf(why, sizeof why, "%.300s; does the server want another region than %.64s?", what,
		         h->endpoint.region);
	else
		return fail_request(h, REPO_FAILED, what);
	fail_request(h, REPO_FAILED, why);
	if (s3_endpoint_change_region(&h->endpoint, region))
		h->remedy = OTHER_REGION;
	return REPO_FAILED;
}

/*
 * S3 has no error for a full bucket, so each server has its own:
 *	Ceph    403 QuotaExceeded, 507 InsufficientCapacity
 *	MinIO   400 XMinioAdminBucketQuotaExceeded, 507 XMinioStorageFull
 *	Garage  403 AccessDenied, with a message that the "quota is reached"
 * A 429 or 503 that mentions a quota limits the rate of requests.  For SeaweedFS see give_up.
 */
static bool is_full(long status, const struct s3_xml_error *e)
{
	return status == 507 ||
	       (status != 429 && status != 503 &&
	        (strcasestr(e->code, "quota") != NULL || strstr(e->message, "quota is reached") != NULL));
}

static enum repo_result classify_status(struct s3_http *h, long status, bool put)
{
	char why[REPO_WHY_BYTES_MAX / 2];
	struct s3_xml_error e;

	s3_xml_error(buf_view(&h->error), &e);
	snprintf(why, sizeof why, "%ld %s%s%s", status, e.code[0] != '\0' ? e.code : "without S3's reason",
	         e.message[0] != '\0' ? ": " : "", e.message);
	if (status == 412)
		return fail_request(h, REPO_EXISTS, why);
	if (status == 416)
		return fail_request(h, REPO_DAMAGED, why);
	if (strcmp(e.code, "InvalidObjectState") == 0)
		return fail_request(h, REPO_COLD, why);
	if (put && is_full(status, &e)) {
		h->repo->shared->full_as = status >= 500   ? REPO_UNAVAILABLE
		                           : status == 403 ? REPO_REFUSED
		                                           : REPO_FAILED;
		return fail_request(h, REPO_FULL, why);
	}
	if (status == 404 && strcmp(e.code, "NoSuchBucket") == 0)
		return fail_request(h, REPO_NO_BUCKET, why);
	if (status == 404 && (strcmp(e.code, "NoSuchKey") == 0 || strcmp(e.code, "NoSuchVersion") == 0))
		return fail_request(h, REPO_ABSENT, "no such object");
	if (strcmp(e.code, "ExpiredToken") == 0 || strcmp(e.code, "InvalidToken") == 0 ||
	    strcmp(e.code, "TokenRefreshRequired") == 0) {
		snprintf(why, sizeof why,
		         "%ld %s: the credentials have expired; ddb-archive(8) says which keys can be renewed", status,
		         e.code);
		h->remedy = NEW_KEY;
		return fail_request(h, REPO_REFUSED, why);
	}
	if (status == 401 || status == 403)
		return classify_refusal(h, why);
	if ((status >= 500 && status != 501) || status == 408 || status == 409 || status == 429 ||
	    strcmp(e.code, "RequestTimeout") == 0)
		return fail_request(h, REPO_UNAVAILABLE, why);
	return classify_region(h, &e, why);
}

/* S3 sends the status 200 before it produces a listing, and may still fail. */
static enum repo_result classify_listing(struct s3_http *h, struct bytes list)
{
	char why[REPO_WHY_BYTES_MAX / 2];
	struct s3_xml_error e;

	if (!s3_xml_error(list, &e))
		return fail_request(h, REPO_UNAVAILABLE, "200, but the response is not XML");
	snprintf(why, sizeof why, "200, but %s: %s", e.code, e.message);
	return e.code[0] != '\0' ? fail_request(h, REPO_UNAVAILABLE, why) : REPO_OK;
}

static enum repo_result classify(struct s3_http *h, CURLcode code, bool put)
{
	const char *marker = client_headers_get(&h->head, "x-amz-delete-marker");

	if (code != CURLE_OK)
		return classify_curl_error(h, code);
	if (status_of(h) / 100 != 2)
		return classify_status(h, status_of(h), put);
	if (marker != NULL && strcmp(marker, "true") == 0)
		h->repo->shared->is_versioned = true;
	if (put && h->shared->encryption.n > 0 && client_headers_get(&h->head, "x-amz-server-side-encryption") == NULL)
		h->repo->ignores_encryption = true;
	return h->request->key[0] == '\0' ? classify_listing(h, buf_view(h->request->out)) : REPO_OK;
}

/* --- attempts */

static void configure_curl(struct s3_http *h, const char *url, struct curl_slist *headers, bool put)
{
	const struct s3_http_request *r = h->request;
	uint64_t silence_s = h->shared->silence_ms / 1000 + 1;
	CURL *c = h->curl;

	h->lib.reset(c);
	h->lib.setopt(c, CURLOPT_PATH_AS_IS, 1L);
	client_libcurl_prepare(&h->lib, c, url, h->shared->cacert);
	h->lib.setopt(c, CURLOPT_HTTPHEADER, headers);
	h->lib.setopt(c, CURLOPT_ERRORBUFFER, h->curl_error);
	h->lib.setopt(c, CURLOPT_HEADERFUNCTION, client_headers_add);
	h->lib.setopt(c, CURLOPT_HEADERDATA, &h->head);
	h->lib.setopt(c, CURLOPT_WRITEFUNCTION, on_body);
	h->lib.setopt(c, CURLOPT_WRITEDATA, h);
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
		if (r->if_absent)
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
	return buf_take_str(&path);
}

static enum repo_result attempt(struct s3_http *h)
{
	const struct s3_http_request *r = h->request;
	bool put = strcmp(r->method, "PUT") == 0;
	char *path = path_of(h, r->key),
	     *url = mem_fmt("%s%s%s%.*s", h->endpoint.server, path, r->query.n > 0 ? "?" : "", BYTES_ARG(r->query));
	struct curl_slist *headers = sign(h, path, put);
	enum repo_result result;

	client_headers_fini(&h->head);
	buf_clear(&h->error);
	if (r->out != NULL)
		buf_clear(r->out);
	h->curl_error[0] = '\0';
	h->remedy = NO_REMEDY;
	configure_curl(h, url, headers, put);
	result = classify(h, h->lib.perform(h->curl), put);
	h->lib.setopt(h->curl, CURLOPT_HTTPHEADER, NULL);
	h->lib.free_all(headers);
	free(path);
	free(url);
	return result;
}

/* There are no credentials, or none to replace those that were refused.  Report why. */
static enum repo_result fail_without_credentials(struct s3_http *h, bool refused)
{
	char *why = h->repo->why;
	size_t n = refused ? strlen(why) : 0;

	if (h->key_result != PROVIDER_OK)
		snprintf(why + n, REPO_WHY_BYTES_MAX - n, "%s%s", refused ? "; there is no new key: " : "", h->key_why);
	return h->key_result == PROVIDER_UNAVAILABLE ? REPO_UNAVAILABLE : REPO_REFUSED;
}

/* Try each remedy at most once. */
static enum repo_result attempt_with_remedies(struct s3_http *h)
{
	for (unsigned tried = 1u << NO_REMEDY;; tried |= 1u << h->remedy) {
		enum repo_result result;

		update_key(h, false);
		if (h->key == NULL)
			return fail_without_credentials(h, false);
		result = attempt(h);
		if (tried & 1u << h->remedy)
			return result;
		if (h->remedy == NEW_KEY && !update_key(h, true))
			return fail_without_credentials(h, true);
	}
}

/*
 * A full bucket makes SeaweedFS respond with 500 InternalError, as any other failure does.  So its bucket counts as
 * full only if that was still the response to a PUT after all retries.
 */
static enum repo_result give_up(struct s3_http *h)
{
	const char *server = client_headers_get(&h->head, "server");

	if (status_of(h) != 500 || strcmp(h->request->method, "PUT") != 0 || server == NULL ||
	    strstr(server, "SeaweedFS") == NULL)
		return REPO_UNAVAILABLE;
	h->repo->shared->full_as = REPO_UNAVAILABLE;
	return fail_request(h, REPO_FULL,
	                    "500 InternalError; the bucket may be over its quota, or its volumes may be full");
}

enum repo_result s3_http_do(struct s3_http *h, const struct s3_http_request *r)
{
	uint64_t end_ms = 0;

	h->request = r;
	for (uint64_t retries = 0;; retries++) {
		enum repo_result result;
		uint64_t now;

		limit_rate(h->shared, r->body.n);
		result = attempt_with_remedies(h);
		now = clock_ms();
		if (retries == 0)
			end_ms = now + h->shared->retry_ms;
		if (result != REPO_UNAVAILABLE)
			return result;
		if (now >= end_ms)
			return give_up(h);
		wait_sleep_ms(wait_jitter(MIN(wait_backoff(PAUSE_MS, PAUSE_MS_MAX, retries), end_ms - now)));
	}
}
