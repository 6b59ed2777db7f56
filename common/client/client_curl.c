#include "client/client_curl.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "client/client_headers.h"
#include "client/client_libcurl.h"

struct client_curl {
	struct client_libcurl curl;
	CURL *easy;
	char *url;
	char error[CURL_ERROR_SIZE];
};

static size_t on_curl_body(char *at, size_t one, size_t n, void *arg)
{
	struct client_http_answer *a = arg;

	buf_put(&a->body, at, one * n);
	return a->body.over ? 0 : one * n;
}

/*
 * libcurl sends a request again by itself if a kept connection breaks, but only if it can rewind the body.  It cannot
 * rewind this one, so the caller decides what is repeated.
 */
static size_t on_send(char *to, size_t one, size_t n, void *arg)
{
	struct cur *body = arg;
	size_t left = cur_rest(body).n;
	struct bytes part = cur_bytes(body, left < one * n ? left : one * n);

	if (part.n > 0)
		memcpy(to, part.p, part.n);
	return part.n;
}

static void read_head(const struct client_headers *head, struct client_http_answer *a)
{
	static const char *const names[] = { "x-amz-crc32", "x-amz-function-error", "date", "x-amzn-errortype",
		                             "location" };

	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		const char *value = client_headers_get(head, names[i]);

		if (value != NULL)
			client_http_answer_note(a, names[i], value);
	}
}

struct client_curl *client_curl_new(const char *url, const char *cacert)
{
	struct client_curl *c = mem_new(sizeof *c);
	const char *bundle = cacert != NULL ? cacert : getenv("AWS_CA_BUNDLE");

	c->url = mem_str(url);
	if (!client_libcurl_load(&c->curl))
		goto bad;
	c->easy = c->curl.init();
	if (c->easy == NULL) {
		log_err("cannot initialize libcurl");
		goto bad;
	}
	client_libcurl_prepare(&c->curl, c->easy, c->url, bundle != NULL && bundle[0] != '\0' ? bundle : NULL);
	c->curl.setopt(c->easy, CURLOPT_ERRORBUFFER, c->error);
	c->curl.setopt(c->easy, CURLOPT_MAXAGE_CONN, (long)CLIENT_HTTP_IDLE_S_MAX);
	c->curl.setopt(c->easy, CURLOPT_READFUNCTION, on_send);
	c->curl.setopt(c->easy, CURLOPT_WRITEFUNCTION, on_curl_body);
	c->curl.setopt(c->easy, CURLOPT_HEADERFUNCTION, client_headers_add);
	return c;
bad:
	client_curl_free(c);
	return NULL;
}

void client_curl_free(struct client_curl *c)
{
	if (c == NULL)
		return;
	if (c->easy != NULL)
		client_libcurl_cleanup(&c->curl, c->easy);
	free(c->url);
	free(c);
}

static bool is_unsent(CURLcode code)
{
	return code == CURLE_COULDNT_RESOLVE_HOST || code == CURLE_COULDNT_RESOLVE_PROXY ||
	       code == CURLE_COULDNT_CONNECT || code == CURLE_SSL_CONNECT_ERROR ||
	       client_libcurl_blames_certificate(code);
}

/* Say in *a why there is no answer.  True: a certificate or a proxy forbids the connection. */
static bool explain(struct client_curl *c, CURLcode code, struct client_http_answer *a)
{
	long of_proxy = 0, os_error = 0;

	c->curl.getinfo(c->easy, CURLINFO_HTTP_CONNECTCODE, &of_proxy);
	c->curl.getinfo(c->easy, CURLINFO_OS_ERRNO, &os_error);
	a->refused = code == CURLE_COULDNT_CONNECT && os_error == ECONNREFUSED;
	if (of_proxy >= 300)
		snprintf(a->why, sizeof a->why,
		         "the proxy responded with HTTP status %ld; see HTTPS_PROXY and NO_PROXY", of_proxy);
	else
		snprintf(a->why, sizeof a->why, "%s",
		         c->error[0] != '\0' && code != CURLE_SEND_FAIL_REWIND ? c->error : "no answer");
	return client_libcurl_blames_certificate(code) || of_proxy == 403 || of_proxy == 407;
}

enum client_http_end client_curl_do(struct client_curl *c, const struct client_http_request *r,
                                    struct client_http_answer *a, bool *tls)
{
	struct curl_slist *headers = client_libcurl_headers(&c->curl, r->headers, r->headers_n);
	struct client_headers head = { 0 };
	struct cur body = cur_of(r->body);
	uint64_t now = clock_ms();
	long status = 0;
	CURLcode code;

	client_http_answer_clear(a);
	c->error[0] = '\0';
	c->curl.setopt(c->easy, CURLOPT_HTTPHEADER, headers);
	c->curl.setopt(c->easy, CURLOPT_POST, 1L);
	c->curl.setopt(c->easy, CURLOPT_READDATA, &body);
	c->curl.setopt(c->easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)r->body.n);
	c->curl.setopt(c->easy, CURLOPT_WRITEDATA, a);
	c->curl.setopt(c->easy, CURLOPT_HEADERDATA, &head);
	c->curl.setopt(c->easy, CURLOPT_TIMEOUT_MS, r->deadline_ms > now ? (long)(r->deadline_ms - now) : 1L);
	code = client_libcurl_perform(&c->curl, c->easy);
	c->curl.getinfo(c->easy, CURLINFO_RESPONSE_CODE, &status);
	c->curl.setopt(c->easy, CURLOPT_HTTPHEADER, NULL);
	c->curl.free_all(headers);
	read_head(&head, a);
	client_headers_fini(&head);
	*tls = code != CURLE_OK && explain(c, code, a);
	if (code == CURLE_OK) {
		a->status = (int)status;
		return CLIENT_HTTP_ANSWERED;
	}
	/* No server carries out a request of whose body it has seen nothing. */
	return cur_rest(&body).n == r->body.n && (r->body.n > 0 || is_unsent(code)) ? CLIENT_HTTP_UNSENT
	                                                                            : CLIENT_HTTP_LOST;
}
