#include "s3_http.h"

#include <assert.h>
#include <curl/curl.h>
#include <openssl/evp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "clock.h"
#include "cred.h"
#include "dice.h"
#include "mem.h"
#include "s3_xml.h"
#include "sigv4.h"

#define RETRY_MS 30000
#define PAUSE_MS 100                                     /* the longest pause after the first attempt; it doubles with each */
#define PAUSE_MS_MAX 5000
#define CONNECT_MS_MAX 10000
#define SILENCE_S_MAX 30                                 /* without a byte in either direction */
#define CLOCK_WRONG_S 300
#define ERROR_BYTES_MAX ((size_t)64 << 10)
#define WHY_BYTES_MAX 768
#define HEADERS_MAX 12

struct s3_http {
	CURL *curl;
	struct sigv4 *sigv4;
	struct cred *cred;                               /* NULL: cred_error says why */
	char cred_error[CRED_ERROR_MAX];
	char *server, *host, *root;                      /* "http://host:port", the Host header, "" or "/bucket" */
	char *region, *cacert;
	char *owner, *encryption, *kms_key;              /* NULL: the header is not sent */
	uint64_t retry_ms, bytes_per_s, free_ms;         /* free_ms: when the limit allows the next request */
	int64_t ahead_s;                                 /* the server's clock less ours */
	uint64_t dice;
	struct buf error;                                /* the body of an answer that is not 2xx */
	char curl_error[CURL_ERROR_SIZE], why[WHY_BYTES_MAX];
};

/* --- where the bucket is */

bool s3_http_is_bucket(const char *s)
{
	size_t n = strlen(s);

	return n >= 3 && n <= 63 && strspn(s, "abcdefghijklmnopqrstuvwxyz0123456789.-") == n && s[0] != '.' && s[0] != '-';
}

static bool is_region(const char *s)
{
	size_t n = strlen(s);

	return n > 0 && n <= SIGV4_SCOPE_BYTES_MAX && strspn(s, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-") == n;
}

/* Takes scheme, host and port from an URL that has nothing else; port is empty where it is the scheme's own. */
static bool read_endpoint(const char *url, char **scheme, char **host, char **port)
{
	CURLU *u = curl_url();
	char *path = NULL, *user = NULL, *query = NULL, *at = NULL;
	bool fine;

	fine = u != NULL && curl_url_set(u, CURLUPART_URL, url, 0) == CURLUE_OK && curl_url_get(u, CURLUPART_SCHEME, &at, 0) == CURLUE_OK &&
	       (strcmp(at, "http") == 0 || strcmp(at, "https") == 0) && curl_url_get(u, CURLUPART_PATH, &path, 0) == CURLUE_OK &&
	       strcmp(path, "/") == 0 && curl_url_get(u, CURLUPART_USER, &user, 0) == CURLUE_NO_USER &&
	       curl_url_get(u, CURLUPART_QUERY, &query, 0) == CURLUE_NO_QUERY;
	if (fine) {
		*scheme = mem_str(at);
		curl_free(at);
		at = NULL;
		fine = curl_url_get(u, CURLUPART_HOST, &at, 0) == CURLUE_OK;
		*host = mem_str(fine ? at : "");
		curl_free(at);
		at = NULL;
		*port = curl_url_get(u, CURLUPART_PORT, &at, CURLU_NO_DEFAULT_PORT) == CURLUE_OK ? mem_fmt(":%s", at) : mem_str("");
	}
	curl_free(at);
	curl_free(path);
	curl_free(user);
	curl_free(query);
	curl_url_cleanup(u);
	return fine;
}

static const char *env(const char *name)
{
	const char *v = getenv(name);

	return v != NULL && v[0] != '\0' ? v : NULL;
}

static bool find_server(struct s3_http *h, const struct repo_options *o, const char *bucket, struct buf *why)
{
	const char *given = o->endpoint != NULL ? o->endpoint : env("AWS_ENDPOINT_URL_S3");
	char *url = given != NULL ? mem_str(given)
	                          : mem_fmt("https://s3.%s.amazonaws.com%s", h->region, strncmp(h->region, "cn-", 3) == 0 ? ".cn" : "");
	char *scheme = NULL, *host = NULL, *port = NULL;
	bool fine = read_endpoint(url, &scheme, &host, &port);

	if (fine) {
		h->host = o->path_style ? mem_fmt("%s%s", host, port) : mem_fmt("%s.%s%s", bucket, host, port);
		h->server = mem_fmt("%s://%s", scheme, h->host);
		h->root = o->path_style ? mem_fmt("/%s", bucket) : mem_str("");
	} else {
		buf_fmt(why, "%.200s: an endpoint is https://HOST or https://HOST:PORT", url);
	}
	free(url);
	free(scheme);
	free(host);
	free(port);
	return fine;
}

static char *copy(const char *s)
{
	return s != NULL ? mem_str(s) : NULL;
}

/* Can it be the value of a header?  A client of the API has chosen it. */
static bool is_value(const char *s)
{
	for (; s != NULL && *s != '\0'; s++)
		if ((unsigned char)*s <= ' ' || (unsigned char)*s >= 0x7f)
			return false;
	return true;
}

struct s3_http *s3_http_new(const struct repo_options *o, const char *bucket, struct buf *why)
{
	struct s3_http *h = mem_new(sizeof *h);
	const char *cacert = o->cacert != NULL ? o->cacert : env("AWS_CA_BUNDLE");
	uint64_t seed = 0;

	h->region = o->region != NULL ? mem_str(o->region) : cred_client_region(o->profile);
	if (!s3_http_is_bucket(bucket)) {
		buf_fmt(why, "%.100s: no bucket can have this name", bucket);
		goto bad;
	}
	if (!is_region(h->region)) {
		buf_fmt(why, "%.100s: no region can have this name", h->region);
		goto bad;
	}
	if (!is_value(o->owner) || !is_value(o->kms_key)) {
		buf_str(why, "the bucket's owner and the id of the KMS key must be printable ASCII without blanks");
		goto bad;
	}
	if (!find_server(h, o, bucket, why))
		goto bad;
	if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK || (h->curl = curl_easy_init()) == NULL) {
		buf_str(why, "libcurl does not start");
		goto bad;
	}
	h->cacert = copy(cacert);
	h->owner = copy(o->owner);
	h->encryption = copy(o->encryption);
	h->kms_key = copy(o->kms_key);
	h->sigv4 = sigv4_new();
	h->cred = cred_client(o->profile, h->cred_error);
	h->retry_ms = o->retry_ms != 0 ? o->retry_ms : RETRY_MS;
	h->bytes_per_s = o->bytes_per_s;
	buf_init(&h->error, ERROR_BYTES_MAX);
	if (getrandom(&seed, sizeof seed, 0) != sizeof seed)
		seed = clock_us();
	h->dice = dice_seed(seed);
	return h;
bad:
	s3_http_free(h);
	return NULL;
}

void s3_http_free(struct s3_http *h)
{
	if (h == NULL)
		return;
	curl_easy_cleanup(h->curl);
	sigv4_free(h->sigv4);
	cred_free(h->cred);
	buf_fini(&h->error);
	free(h->server);
	free(h->host);
	free(h->root);
	free(h->region);
	free(h->cacert);
	free(h->owner);
	free(h->encryption);
	free(h->kms_key);
	free(h);
}

const char *s3_http_why(const struct s3_http *h)
{
	return h->why;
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

/* The headers of r as libcurl wants them, signed at this moment. */
static struct curl_slist *sign(struct s3_http *h, const struct s3_http_request *r, const char *path, bool put)
{
	const struct cred_key *key = cred_first(h->cred);
	int64_t now_s = (int64_t)(clock_wall_us() / 1000000) + h->ahead_s;
	char date[SIGV4_DATE_BYTES], hash[SIGV4_HASH_BYTES], sum[25];
	struct httpmsg_header headers[HEADERS_MAX];
	struct sigv4_req signs = { bytes_str(r->method), bytes_str(path), bytes_str(r->query), headers, 0, BYTES_NONE };
	struct buf auth = { 0 };
	char range[64];
	struct curl_slist *list = NULL;
	size_t n = 0;

	sigv4_date(now_s, date);
	sigv4_hash(h->sigv4, r->body, hash);
	headers[n++] = (struct httpmsg_header){ BYTES_LIT("Host"), bytes_str(h->host) };
	headers[n++] = (struct httpmsg_header){ BYTES_LIT("x-amz-date"), bytes_str(date) };
	headers[n++] = (struct httpmsg_header){ BYTES_LIT("x-amz-content-sha256"), bytes_str(hash) };
	if (key->token.n > 0)
		headers[n++] = (struct httpmsg_header){ BYTES_LIT("x-amz-security-token"), key->token };
	if (put) {
		md5(r->body, sum);
		headers[n++] = (struct httpmsg_header){ BYTES_LIT("Content-MD5"), bytes_str(sum) };
		headers[n++] = (struct httpmsg_header){ BYTES_LIT("If-None-Match"), BYTES_LIT("*") };
	}
	if (put && h->encryption != NULL)
		headers[n++] = (struct httpmsg_header){ BYTES_LIT("x-amz-server-side-encryption"), bytes_str(h->encryption) };
	if (put && h->kms_key != NULL)
		headers[n++] = (struct httpmsg_header){ BYTES_LIT("x-amz-server-side-encryption-aws-kms-key-id"), bytes_str(h->kms_key) };
	if (h->owner != NULL)
		headers[n++] = (struct httpmsg_header){ BYTES_LIT("x-amz-expected-bucket-owner"), bytes_str(h->owner) };
	if (r->n > 0) {
		snprintf(range, sizeof range, "bytes=%llu-%llu", (unsigned long long)r->from, (unsigned long long)(r->from + r->n - 1));
		headers[n++] = (struct httpmsg_header){ BYTES_LIT("Range"), bytes_str(range) };
	}
	signs.headers_n = n;
	signs.body_hash = bytes_str(hash);
	sigv4_sign(h->sigv4, &signs, key, (struct sigv4_scope){ bytes_str(h->region), BYTES_LIT("s3") }, now_s, &auth);
	headers[n++] = (struct httpmsg_header){ BYTES_LIT("Authorization"), buf_view(&auth) };
	for (size_t i = 0; i < n; i++) {
		char *line = mem_fmt("%.*s: %.*s", (int)headers[i].name.n, (const char *)headers[i].name.p, (int)headers[i].value.n,
		                     (const char *)headers[i].value.p);

		list = curl_slist_append(list, line);
		free(line);
	}
	buf_fini(&auth);
	return curl_slist_append(list, "Content-Type:");
}

struct answer {
	struct s3_http *h;
	struct buf *out;
	char code[64], message[256];                     /* what an error says */
};

static size_t on_body(char *at, size_t one, size_t n, void *arg)
{
	struct answer *a = arg;
	long status = 0;

	curl_easy_getinfo(a->h->curl, CURLINFO_RESPONSE_CODE, &status);
	if (status / 100 != 2) {
		buf_put(&a->h->error, at, one * n);      /* of a longer one the rest does not matter */
		return one * n;
	}
	buf_put(a->out, at, one * n);
	return a->out->over ? 0 : one * n;
}

static void on_error(void *arg, const char *parent, const char *name, const char *text)
{
	struct answer *a = arg;

	if (strcmp(parent, "Error") != 0)
		return;
	if (strcmp(name, "Code") == 0)
		snprintf(a->code, sizeof a->code, "%s", text);
	else if (strcmp(name, "Message") == 0)
		snprintf(a->message, sizeof a->message, "%s", text);
}

static const char *header(struct s3_http *h, const char *name)
{
	struct curl_header *found;

	return curl_easy_header(h->curl, name, 0, CURLH_HEADER, -1, &found) == CURLHE_OK ? found->value : NULL;
}

/* What to do after an attempt. */
enum next { DONE, AGAIN, AGAIN_BY_ITS_CLOCK };

static enum next fail(struct s3_http *h, const struct s3_http_request *r, enum repo_result *result, enum repo_result what, const char *why)
{
	snprintf(h->why, sizeof h->why, "%s%s/%s: %s", h->server, h->root, r->key, why);
	*result = what;
	return what == REPO_UNAVAILABLE ? AGAIN : DONE;
}

static enum next judge_error(struct s3_http *h, const struct s3_http_request *r, CURLcode code, bool over, enum repo_result *result)
{
	const char *why = h->curl_error[0] != '\0' ? h->curl_error : curl_easy_strerror(code);

	switch (code) {
	case CURLE_PEER_FAILED_VERIFICATION:
	case CURLE_SSL_CACERT_BADFILE:
	case CURLE_SSL_CERTPROBLEM:
	case CURLE_SSL_ISSUER_ERROR:
		return fail(h, r, result, REPO_REFUSED, why);
	case CURLE_WRITE_ERROR:
	case CURLE_OUT_OF_MEMORY:
	case CURLE_URL_MALFORMAT:
		return fail(h, r, result, REPO_FAILED, over ? "the answer is larger than expected" : why);
	default:
		return fail(h, r, result, REPO_UNAVAILABLE, why);
	}
}

/* How far the server's clock is ahead of the time that was signed. */
static int64_t clock_error(struct s3_http *h)
{
	const char *date = header(h, "Date");
	time_t t = date != NULL ? curl_getdate(date, NULL) : -1;

	return t <= 0 ? 0 : (int64_t)t - (int64_t)(clock_wall_us() / 1000000) - h->ahead_s;
}

void s3_http_about(struct s3_http *h, struct buf *out)
{
	const struct cred_key *key = h->cred != NULL ? cred_first(h->cred) : NULL;
	int64_t ahead_s = header(h, "Date") != NULL ? clock_error(h) + h->ahead_s : 0;

	buf_fmt(out, "server %s%s, region %s\n", h->server, h->root, h->region);
	if (key == NULL)
		buf_fmt(out, "no key: %s\n", h->cred_error);
	else
		buf_fmt(out, "key %.*s (%.*s)\n", (int)key->id.n, (const char *)key->id.p, (int)key->profile.n, (const char *)key->profile.p);
	if (header(h, "Date") == NULL)
		buf_str(out, "no answer that tells the time\n");
	else if (ahead_s >= -1 && ahead_s <= 1)
		buf_str(out, "clocks agree\n");
	else
		buf_fmt(out, "the server's clock is %lld s %s\n", (long long)(ahead_s < 0 ? -ahead_s : ahead_s), ahead_s < 0 ? "behind" : "ahead");
}

static enum next judge_status(struct s3_http *h, const struct s3_http_request *r, long status, struct answer *a, enum repo_result *result)
{
	char why[WHY_BYTES_MAX / 2];
	const char *region;
	int64_t ahead_s;

	s3_xml_read(buf_view(&h->error), on_error, a);
	snprintf(why, sizeof why, "%ld %s%s%s", status, a->code[0] != '\0' ? a->code : "without S3's reason", a->message[0] != '\0' ? ": " : "",
	         a->message);
	if (status == 412)
		return fail(h, r, result, REPO_EXISTS, why);
	if (status == 404 && strcmp(a->code, "NoSuchBucket") == 0)
		return fail(h, r, result, REPO_NO_BUCKET, why);
	if (status == 404 && strcmp(a->code, "NoSuchKey") == 0)
		return fail(h, r, result, REPO_ABSENT, "there is none");
	if (strcmp(a->code, "ExpiredToken") == 0 || strcmp(a->code, "InvalidToken") == 0)
		return fail(h, r, result, REPO_REFUSED, why);
	if (status == 401 || status == 403) {
		ahead_s = clock_error(h);
		fail(h, r, result, REPO_REFUSED, why);
		if (ahead_s < CLOCK_WRONG_S && ahead_s > -CLOCK_WRONG_S)
			return DONE;
		h->ahead_s += ahead_s;
		return AGAIN_BY_ITS_CLOCK;
	}
	if ((status >= 500 && status != 501) || status == 408 || status == 409 || status == 429 || strcmp(a->code, "RequestTimeout") == 0)
		return fail(h, r, result, REPO_UNAVAILABLE, why);
	region = header(h, "x-amz-bucket-region");
	if (region != NULL && strcmp(region, h->region) != 0)
		snprintf(why, sizeof why, "%ld: the bucket is in the region %.64s, not %s", status, region, h->region);
	else if (strcmp(a->code, "AuthorizationHeaderMalformed") == 0)
		snprintf(why, sizeof why, "%ld %s: %.160s; does the server want another region than %.64s?", status, a->code, a->message, h->region);
	return fail(h, r, result, REPO_FAILED, why);
}

static void set(struct s3_http *h, const struct s3_http_request *r, struct answer *a, const char *url, struct curl_slist *headers, bool put)
{
	uint64_t silence_s = h->retry_ms / 1000 + 1;
	CURL *c = h->curl;

	curl_easy_reset(c);
	curl_easy_setopt(c, CURLOPT_URL, url);
	curl_easy_setopt(c, CURLOPT_PATH_AS_IS, 1L);
	curl_easy_setopt(c, CURLOPT_PROTOCOLS_STR, "http,https");
	curl_easy_setopt(c, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
	curl_easy_setopt(c, CURLOPT_NOSIGNAL, 1L);
	curl_easy_setopt(c, CURLOPT_HTTPHEADER, headers);
	curl_easy_setopt(c, CURLOPT_ERRORBUFFER, h->curl_error);
	curl_easy_setopt(c, CURLOPT_WRITEFUNCTION, on_body);
	curl_easy_setopt(c, CURLOPT_WRITEDATA, a);
	curl_easy_setopt(c, CURLOPT_CONNECTTIMEOUT_MS, (long)(h->retry_ms < CONNECT_MS_MAX ? h->retry_ms : CONNECT_MS_MAX));
	curl_easy_setopt(c, CURLOPT_LOW_SPEED_LIMIT, 1L);
	curl_easy_setopt(c, CURLOPT_LOW_SPEED_TIME, (long)(silence_s < SILENCE_S_MAX ? silence_s : SILENCE_S_MAX));
	if (h->cacert != NULL)
		curl_easy_setopt(c, CURLOPT_CAINFO, h->cacert);
	if (h->bytes_per_s > 0) {
		curl_easy_setopt(c, CURLOPT_MAX_SEND_SPEED_LARGE, (curl_off_t)h->bytes_per_s);
		curl_easy_setopt(c, CURLOPT_MAX_RECV_SPEED_LARGE, (curl_off_t)h->bytes_per_s);
	}
	if (put) {
		curl_easy_setopt(c, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)r->body.n);
		curl_easy_setopt(c, CURLOPT_POSTFIELDS, r->body.n > 0 ? (const char *)r->body.p : "");
		/*
		 * libcurl silently sends a request again if a connection that it has kept was closed without an answer.  The server may have
		 * stored the object all the same.
		 */
		curl_easy_setopt(c, CURLOPT_FRESH_CONNECT, 1L);
	}
	curl_easy_setopt(c, CURLOPT_CUSTOMREQUEST, r->method);
}

/* As it is sent, percent-encoded. */
static char *path_of(const struct s3_http *h, const char *key)
{
	struct buf path = { 0 };

	buf_fmt(&path, "%s/", h->root);
	sigv4_encode(&path, bytes_str(key), true);
	buf_u8(&path, 0);
	return (char *)path.p;
}

static enum next attempt(struct s3_http *h, const struct s3_http_request *r, struct buf *out, enum repo_result *result)
{
	bool put = strcmp(r->method, "PUT") == 0;
	char *path = path_of(h, r->key), *url = mem_fmt("%s%s%s%s", h->server, path, r->query[0] != '\0' ? "?" : "", r->query);
	struct curl_slist *headers = sign(h, r, path, put);
	struct answer a = { .h = h, .out = out };
	enum next next = DONE;
	long status = 0;
	CURLcode code;

	buf_clear(&h->error);
	h->curl_error[0] = '\0';
	set(h, r, &a, url, headers, put);
	code = curl_easy_perform(h->curl);
	curl_easy_getinfo(h->curl, CURLINFO_RESPONSE_CODE, &status);
	if (code != CURLE_OK)
		next = judge_error(h, r, code, out->over, result);
	else if (status / 100 != 2)
		next = judge_status(h, r, status, &a, result);
	else
		*result = REPO_OK;
	curl_easy_setopt(h->curl, CURLOPT_HTTPHEADER, NULL);
	curl_slist_free_all(headers);
	free(path);
	free(url);
	return next;
}

/* --- attempts */

static void pause_ms(uint64_t ms)
{
	uint64_t end = clock_ms() + ms;

	for (uint64_t now = clock_ms(); now < end; now = clock_ms())
		poll(NULL, 0, (int)(end - now < 1000 ? end - now : 1000));
}

/* libcurl keeps to the limit within a long transfer; this does so over short ones. */
static void count_bytes(struct s3_http *h, uint64_t start_ms, uint64_t bytes)
{
	if (h->bytes_per_s > 0)
		h->free_ms = start_ms + bytes * 1000 / h->bytes_per_s;
}

enum repo_result s3_http_do(struct s3_http *h, const struct s3_http_request *r, struct buf *out)
{
	enum repo_result result = REPO_REFUSED;
	uint64_t end_ms = 0, most_ms = PAUSE_MS;
	bool corrected = false;
	size_t n = out->n;

	if (h->cred == NULL) {
		snprintf(h->why, sizeof h->why, "%s", h->cred_error);
		return REPO_REFUSED;
	}
	for (;;) {
		uint64_t now = clock_ms();
		enum next next;

		if (h->free_ms > now) {
			pause_ms(h->free_ms - now);
			now = clock_ms();
		}
		out->n = n;
		next = attempt(h, r, out, &result);
		count_bytes(h, now, r->body.n + out->n - n);
		if (next == DONE || (next == AGAIN_BY_ITS_CLOCK && corrected))
			break;
		if (next == AGAIN_BY_ITS_CLOCK) {
			corrected = true;
			continue;
		}
		now = clock_ms();
		if (end_ms == 0)
			end_ms = now + h->retry_ms;
		if (now >= end_ms)
			break;
		pause_ms(dice_below(&h->dice, most_ms < end_ms - now ? most_ms : end_ms - now) + 1);
		most_ms = 2 * most_ms < PAUSE_MS_MAX ? 2 * most_ms : PAUSE_MS_MAX;
	}
	return result;
}
