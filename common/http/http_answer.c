#include <assert.h>
#include <libdeflate.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/mem.h"
#include "http/cors.h"
#include "http/http_conn.h"
#include "os/entropy.h"

#define PACKED_KEEP_BYTES ((size_t)256 << 10)

void http_answer_init(struct http_server *s)
{
	int rc = deflateInit2(&s->pack[HTTPMSG_GZIP], 1, Z_DEFLATED, 15 + 16, 8, Z_DEFAULT_STRATEGY);

	assert(rc == Z_OK);
	rc = deflateInit2(&s->pack[HTTPMSG_DEFLATE], 1, Z_DEFLATED, 15, 8, Z_DEFAULT_STRATEGY);
	assert(rc == Z_OK);
	entropy_fill(s->seed, sizeof s->seed);
	s->date_s = -1;
}

void http_answer_fini(struct http_server *s)
{
	deflateEnd(&s->pack[HTTPMSG_GZIP]);
	deflateEnd(&s->pack[HTTPMSG_DEFLATE]);
	buf_fini(&s->packed);
}

static uint64_t rotl(uint64_t x, int k)
{
	return x << k | x >> (64 - k);
}

/* xoshiro256** (Blackman, Vigna).  Request ids must be unique, but need not be secret. */
static uint64_t next_random(uint64_t s[4])
{
	uint64_t out = rotl(s[1] * 5, 7) * 9, t = s[1] << 17;

	s[2] ^= s[0];
	s[3] ^= s[1];
	s[1] ^= s[2];
	s[0] ^= s[3];
	s[2] ^= t;
	s[3] = rotl(s[3], 45);
	return out;
}

void http_answer_id(struct http_server *s, char out[HTTP_CONN_ID_BYTES])
{
	static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ012345";
	uint64_t bits = 0;

	for (unsigned i = 0; i < HTTP_CONN_ID_BYTES - 1; i++) {
		if (i % 12 == 0)
			bits = next_random(s->seed);
		out[i] = digits[bits & 31];
		bits >>= 5;
	}
	out[HTTP_CONN_ID_BYTES - 1] = '\0';
}

/* Source: "Common Error Types" in the reference of every AWS API. */
static const char *exception(int status)
{
	switch (status) {
	case 408:
		return "com.amazon.coral.service#RequestTimeoutException";
	case 413:
		return "com.amazon.coral.service#RequestEntityTooLargeException";
	case 503:
		return "com.amazonaws.dynamodb.v20120810#ServiceUnavailable";
	default:
		return "com.amazon.coral.service#MalformedHttpRequestException";
	}
}

struct bytes http_answer_refusal(char text[HTTP_CONN_REFUSAL_BYTES], int status, const char *why)
{
	int n = snprintf(text, HTTP_CONN_REFUSAL_BYTES, "{\"__type\":\"%s\",\"message\":\"%s\"}", exception(status),
	                 why);

	assert(n < HTTP_CONN_REFUSAL_BYTES);
	return (struct bytes){ (const uint8_t *)text, (size_t)n };
}

static const char *phrase(int status)
{
	switch (status) {
	case 200:
		return "OK";
	case 204:
		return "No Content";
	case 302:
		return "Found";
	case 400:
		return "Bad Request";
	case 403:
		return "Forbidden";
	case 404:
		return "Not Found";
	case 405:
		return "Method Not Allowed";
	case 408:
		return "Request Timeout";
	case 413:
		return "Content Too Large";
	case 414:
		return "URI Too Long";
	case 415:
		return "Unsupported Media Type";
	case 417:
		return "Expectation Failed";
	case 429:
		return "Too Many Requests";
	case 431:
		return "Request Header Fields Too Large";
	case 500:
		return "Internal Server Error";
	case 501:
		return "Not Implemented";
	case 502:
		return "Bad Gateway";
	case 503:
		return "Service Unavailable";
	case 505:
		return "HTTP Version Not Supported";
	default:
		return "Answer";
	}
}

static void put_number(struct buf *b, uint64_t v)
{
	char text[20];
	size_t at = sizeof text;

	do {
		text[--at] = (char)('0' + v % 10);
		v /= 10;
	} while (v > 0);
	buf_put(b, text + at, sizeof text - at);
}

/* Clients set their clock, and so their signatures, by Date. */
static const char *date(struct http_server *s)
{
	time_t now = time(NULL);
	struct tm tm;

	if (now != s->date_s) {
		s->date_s = now;
		gmtime_r(&now, &tm);
		strftime(s->date, sizeof s->date, "%a, %d %b %Y %H:%M:%S GMT", &tm);
	}
	return s->date;
}

static bool pack(struct http_server *s, enum httpmsg_coding coding, struct bytes *body)
{
	z_stream *z = &s->pack[coding];
	size_t bound;

	buf_clear(&s->packed);
	deflateReset(z);
	bound = deflateBound(z, body->n);
	z->next_out = buf_room(&s->packed, bound);
	if (z->next_out == NULL)
		return false;
	z->avail_out = (uInt)bound;
	z->next_in = (Bytef *)body->p;
	z->avail_in = (uInt)body->n;
	if (deflate(z, Z_FINISH) != Z_STREAM_END)
		return false;
	s->packed.n = bound - z->avail_out;
	*body = buf_view(&s->packed);
	return true;
}

static void put_header(struct buf *b, const char *start, struct bytes value)
{
	if (value.n > 0) {
		buf_str(b, start);
		buf_bytes(b, value);
	}
}

static void put_head(struct buf *b, struct http_req *req, int status, struct bytes type, struct bytes id)
{
	struct httpmsg_header cors[CORS_HEADERS_MAX];
	const char *fixed = req->server->headers;
	size_t n = fixed == NULL ? cors_headers(&req->msg, req->server->guard, cors) : 0;

	buf_str(b, "HTTP/1.1 ");
	put_number(b, (unsigned)status);
	buf_u8(b, ' ');
	buf_str(b, phrase(status));
	buf_str(b, "\r\nDate: ");
	buf_str(b, date(req->server));
	buf_str(b, "\r\nx-amzn-RequestId: ");
	buf_bytes(b, id.n > 0 ? id : (struct bytes){ (const uint8_t *)req->id, HTTP_CONN_ID_BYTES - 1 });
	put_header(b, "\r\nContent-Type: ", type);
	if (fixed != NULL)
		put_header(b, "\r\n", bytes_str(fixed));
	for (size_t i = 0; i < n; i++) {
		buf_str(b, "\r\n");
		buf_bytes(b, cors[i].name);
		buf_str(b, ": ");
		buf_bytes(b, cors[i].value);
	}
	if (req->closes)
		buf_str(b, "\r\nConnection: close");
	else if (req->msg.minor == 0)
		buf_str(b, "\r\nConnection: keep-alive");
}

static void put_body(struct buf *b, const struct http_req *req, struct bytes body)
{
	buf_str(b, "\r\nContent-Length: ");
	put_number(b, body.n);
	buf_str(b, "\r\n\r\n");
	if (!bytes_is(req->msg.method, "HEAD"))
		buf_bytes(b, body);
	assert(!b->over);
}

static void put_answer(struct buf *b, struct http_req *req, int status, const char *type, struct bytes body)
{
	enum httpmsg_coding coding = req->msg.accept;
	bool packed = body.n > HTTP_PACK_BYTES_MIN && coding != HTTPMSG_PLAIN && pack(req->server, coding, &body);

	put_head(b, req, status, type != NULL ? bytes_str(type) : BYTES_NONE, BYTES_NONE);
	if (packed)
		buf_str(b, coding == HTTPMSG_GZIP ? "\r\nContent-Encoding: gzip" : "\r\nContent-Encoding: deflate");
	buf_str(b, "\r\nx-amz-crc32: ");
	put_number(b, libdeflate_crc32(0, body.p, body.n));
	put_body(b, req, body);
	if (packed && req->server->packed.cap > PACKED_KEEP_BYTES)
		buf_fini(&req->server->packed);
}

/* The buffer for the answer.  NULL: the client has left, and req is freed. */
static struct buf *begin_answer(struct http_req *req, int status, struct bytes body)
{
	struct http_conn *c = req->conn;

	assert(req->handed && !req->answered && status >= 100 && status < 600 && body.n <= HTTP_ANSWER_BYTES_MAX);
	req->answered = true;
	req->server->held--;
	if (c == NULL) {
		struct http_server *s = req->server;

		http_conn_req_free(req);
		http_closed(s);
		return NULL;
	}
	req->closes = !req->msg.keep_alive || (req->server->draining && TAILQ_NEXT(req, link) == NULL);
	return TAILQ_FIRST(&c->reqs) == req ? &c->out : &req->reply;
}

void http_answer(struct http_req *req, int status, const char *type, struct bytes body)
{
	struct buf *b = begin_answer(req, status, body);

	if (b == NULL)
		return;
	put_answer(b, req, status, type, body);
	http_conn_answered(req);
}

void http_answer_redirect(struct http_req *req, struct bytes location)
{
	struct buf *b = begin_answer(req, 302, BYTES_NONE);

	if (b == NULL)
		return;
	put_head(b, req, 302, BYTES_NONE, BYTES_NONE);
	put_header(b, "\r\nLocation: ", location);
	put_body(b, req, BYTES_NONE);
	http_conn_answered(req);
}

void http_answer_never(struct http_req *req)
{
	if (req->conn != NULL)
		http_conn_close(req->conn);
	http_answer(req, 500, NULL, BYTES_NONE); /* it only frees the request now */
}

void http_answer_passed(struct http_req *req, const struct http_passed *a)
{
	struct buf *b = begin_answer(req, a->status, a->body);

	if (b == NULL)
		return;
	put_head(b, req, a->status, a->type, a->id);
	put_header(b, "\r\nContent-Encoding: ", a->coding);
	put_header(b, "\r\nx-amz-crc32: ", a->crc);
	put_body(b, req, a->body);
	http_conn_answered(req);
}
