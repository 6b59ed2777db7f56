#include "provider/provider_http.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "aws/profile.h"
#include "aws/s3_xml.h"
#include "aws/sigv4.h"
#include "base/file.h"
#include "base/mem.h"
#include "base/text.h"
#include "client/client_headers.h"

#define CONNECT_MS 2000        /* to a metadata address */
#define REMOTE_CONNECT_MS 5000 /* with DNS, a proxy and TLS */
#define ANSWER_MS 10000

enum provider_result provider_http_fail(struct provider_http *h, enum provider_result result, const char *fmt, ...)
{
	int n = snprintf(h->error, CRED_ERROR_MAX, "%.120s: ", h->from);
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(h->error + n, CRED_ERROR_MAX - (size_t)n, fmt, ap);
	va_end(ap);
	return result;
}

enum provider_result provider_http_open(struct provider_http *h, const char *role, const char *cacert, char *error)
{
	*h = (struct provider_http){ .from = mem_fmt("role %s", role),
		                     .cacert = cacert,
		                     .error = error,
		                     .token.max = PROVIDER_GRANT_BYTES_MAX,
		                     .answer.max = PROVIDER_GRANT_BYTES_MAX };
	return client_libcurl_load(&h->lib) ? PROVIDER_OK
	                                    : provider_http_fail(h, PROVIDER_REFUSED, CLIENT_LIBCURL_ADVICE);
}

enum provider_result provider_http_close(struct provider_http *h, enum provider_result result,
                                         enum provider_grant_form form, struct provider_grant *out)
{
	if (result == PROVIDER_OK && !provider_grant_read(buf_view(&h->answer), form, h->from, out, h->error))
		result = PROVIDER_UNAVAILABLE;
	text_forget(&h->token);
	text_forget(&h->answer);
	free(h->from);
	return result;
}

static size_t on_body(char *at, size_t one, size_t n, void *arg)
{
	struct buf *b = arg;

	buf_put(b, at, one * n);
	return b->over ? 0 : one * n;
}

static enum provider_result classify_status(struct provider_http *h, const char *url, long status)
{
	struct s3_xml_error e;
	bool passes;

	if (status == 200)
		return PROVIDER_OK;
	s3_xml_error(buf_view(&h->answer), &e);
	passes = status >= 500 || status == 429 || strcmp(e.code, "IDPCommunicationError") == 0 ||
	         strcmp(e.code, "Throttling") == 0;
	return provider_http_fail(h, passes ? PROVIDER_UNAVAILABLE : PROVIDER_REFUSED, "%.150s: %ld%s%s%s%s", url,
	                          status, e.code[0] != '\0' ? " " : "", e.code, e.message[0] != '\0' ? ": " : "",
	                          e.message);
}

static enum provider_result classify_failure(struct provider_http *h, const char *url, CURLcode code)
{
	bool stays = client_libcurl_blames_certificate(code) || code == CURLE_URL_MALFORMAT ||
	             code == CURLE_UNSUPPORTED_PROTOCOL;

	return provider_http_fail(h, stays ? PROVIDER_REFUSED : PROVIDER_UNAVAILABLE, "%.150s: %s", url,
	                          h->lib.strerror(code));
}

enum provider_result provider_http_send(struct provider_http *h, struct provider_http_request r)
{
	struct curl_slist *headers = client_libcurl_headers(&h->lib, r.headers, r.headers_n);
	struct client_headers head = { 0 };
	CURL *c = h->lib.init();
	CURLcode code = CURLE_FAILED_INIT;
	const char *date;
	long status = 0;

	buf_clear(&h->answer);
	if (c != NULL) {
		client_libcurl_prepare(&h->lib, c, r.url, h->cacert);
		h->lib.setopt(c, CURLOPT_CONNECTTIMEOUT_MS, r.direct ? (long)CONNECT_MS : (long)REMOTE_CONNECT_MS);
		h->lib.setopt(c, CURLOPT_TIMEOUT_MS, (long)ANSWER_MS);
		h->lib.setopt(c, CURLOPT_HTTPHEADER, headers);
		h->lib.setopt(c, CURLOPT_WRITEFUNCTION, on_body);
		h->lib.setopt(c, CURLOPT_WRITEDATA, &h->answer);
		h->lib.setopt(c, CURLOPT_HEADERFUNCTION, client_headers_add);
		h->lib.setopt(c, CURLOPT_HEADERDATA, &head);
		h->lib.setopt(c, CURLOPT_CUSTOMREQUEST, r.method);
		if (strcmp(r.method, "GET") != 0)
			h->lib.setopt(c, CURLOPT_POSTFIELDS, r.form != NULL ? r.form : "");
		if (r.direct)
			h->lib.setopt(c, CURLOPT_PROXY, "");
		code = client_libcurl_perform(&h->lib, c);
		h->lib.getinfo(c, CURLINFO_RESPONSE_CODE, &status);
	}
	date = client_headers_get(&head, "Date");
	h->date_s = date != NULL ? sigv4_http_time(bytes_str(date)) : -1;
	client_headers_fini(&head);
	client_libcurl_cleanup(&h->lib, c);
	h->lib.free_all(headers);
	return code == CURLE_OK ? classify_status(h, r.url, status) : classify_failure(h, r.url, code);
}

bool provider_http_make_line(struct buf *text)
{
	while (text->n > 0 && (text->p[text->n - 1] == '\n' || text->p[text->n - 1] == '\r'))
		text->n--;
	for (size_t i = 0; i < text->n; i++)
		if (text->p[i] < ' ' || text->p[i] >= 0x7f)
			return false;
	buf_u8(text, 0);
	return text->n > 1 && !text->over;
}

/* Read the file for each request, because the container runtime rotates it. */
enum provider_result provider_http_read_token(struct provider_http *h, const char *path)
{
	struct privilege turn = profile_turn();
	int rc = file_read_text(path, &h->token);

	privilege_end(&turn);
	if (rc != 0)
		return provider_http_fail(h, PROVIDER_REFUSED, "%.300s: %s", path, strerror(errno));
	if (!provider_http_make_line(&h->token))
		return provider_http_fail(h, PROVIDER_REFUSED, "%.300s: the token must be one line of text", path);
	return PROVIDER_OK;
}
