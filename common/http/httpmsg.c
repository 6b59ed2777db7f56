#include "http/httpmsg.h"

#include <assert.h>
#include <llhttp.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "base/mem.h"
#include "base/text.h"
#include "http/httpmsg_head.h"

/*
 * The rules, beyond the grammar of RFC 9112.  Refused:
 * - any line that does not end in CRLF; CR, NUL or another control character in one; an empty line before the request;
 * - white space in or after a header's name, or at the start of a line (folding);
 * - targets other than an absolute path (and * of OPTIONS), or with characters that RFC 3986 does not allow;
 * - versions other than 1.0 and 1.1;
 * - no Host in HTTP/1.1, two, or one that is not a host; two of any header that only makes sense once;
 * - Content-Length together with Transfer-Encoding, or not plain digits;
 * - Transfer-Encoding other than exactly "chunked", or in HTTP/1.0; a body on GET or HEAD;
 * - names that some gateways would take for the two length headers; a Connection header that names a header we act on;
 * - chunk sizes of more than 8 digits; chunk extensions other than ;name[=token]; trailers;
 * - and whatever llhttp reads otherwise than we do (it takes folded lines, and refuses a TAB after a length).
 */

#define CHUNK_LINE_MAX 256
#define KEEP_BYTES_MAX ((size_t)64 << 10) /* larger buffers are not kept for the next request */

enum {
	IN_HEAD,
	IN_BODY,
	IN_SIZE,
	IN_EXT,
	IN_SIZE_LF,
	IN_DATA,
	IN_DATA_CR,
	IN_DATA_LF,
	IN_LAST_CR,
	IN_LAST_LF,
	AT_END,
	BAD,
};

struct httpmsg_peer {
	llhttp_t parser;
	size_t url_n, names_n, headers_n, body_n;
	unsigned heads, messages;
};

/* --- the second parser, llhttp ------------------------------------------------------------------------------------ */

static struct httpmsg_peer *peer_of(llhttp_t *p)
{
	return p->data;
}

static int on_url(llhttp_t *p, const char *at, size_t n)
{
	(void)at;
	peer_of(p)->url_n += n;
	return 0;
}

static int on_name(llhttp_t *p, const char *at, size_t n)
{
	(void)at;
	peer_of(p)->names_n += n;
	return 0;
}

static int on_name_end(llhttp_t *p)
{
	peer_of(p)->headers_n++;
	return 0;
}

static int on_head(llhttp_t *p)
{
	peer_of(p)->heads++;
	return 0;
}

static int on_body(llhttp_t *p, const char *at, size_t n)
{
	(void)at;
	peer_of(p)->body_n += n;
	return 0;
}

static int on_message(llhttp_t *p)
{
	peer_of(p)->messages++;
	return 0;
}

static const llhttp_settings_t settings = {
	.on_url = on_url,
	.on_header_field = on_name,
	.on_header_field_complete = on_name_end,
	.on_headers_complete = on_head,
	.on_body = on_body,
	.on_message_complete = on_message,
};

/* Some clients offer an upgrade, which we never accept.  llhttp then pauses, but only where we stop anyway. */
static bool peer_feed(struct httpmsg_peer *p, struct bytes in)
{
	llhttp_errno_t rc = llhttp_execute(&p->parser, (const char *)in.p, in.n);

	return rc == HPE_OK || rc == HPE_PAUSED_UPGRADE;
}

static bool peer_agrees_on_head(struct httpmsg *m)
{
	struct httpmsg_peer *p = m->peer;
	size_t names_n = 0;

	memset(p, 0, sizeof *p);
	llhttp_init(&p->parser, HTTP_REQUEST, &settings);
	p->parser.data = p;
	if (!peer_feed(p, buf_view(&m->head)))
		return false;
	for (size_t i = 0; i < m->headers_n; i++)
		names_n += m->headers[i].name.n;
	return p->heads == 1 && p->headers_n == m->headers_n && p->names_n == names_n &&
	       p->url_n == m->path.n + (m->target_query ? m->query.n + 1 : 0) &&
	       bytes_is(m->method, llhttp_method_name(p->parser.method)) && p->parser.http_major == 1 &&
	       p->parser.http_minor == m->minor && (bool)(p->parser.flags & F_CHUNKED) == m->chunked &&
	       p->messages == (!m->chunked && m->length == 0) &&
	       (m->chunked || p->messages == 1 || p->parser.content_length == m->length);
}

/* --- life --------------------------------------------------------------------------------------------------------- */

void httpmsg_init(struct httpmsg *m)
{
	memset(m, 0, sizeof *m);
	buf_init(&m->head, HTTPMSG_LINE_BYTES_MAX + HTTPMSG_HEAD_BYTES_MAX);
	buf_init(&m->store, HTTPMSG_BODY_BYTES_MAX);
	buf_init(&m->plain, HTTPMSG_BODY_BYTES_MAX + 1); /* the extra byte shows that the body is too large */
	m->peer = mem_new(sizeof *m->peer);
}

void httpmsg_fini(struct httpmsg *m)
{
	buf_fini(&m->head);
	buf_fini(&m->store);
	buf_fini(&m->plain);
	free(m->peer);
	m->peer = NULL;
}

void httpmsg_reset(struct httpmsg *m)
{
	buf_recycle(&m->head, KEEP_BYTES_MAX);
	buf_recycle(&m->store, KEEP_BYTES_MAX);
	buf_recycle(&m->plain, KEEP_BYTES_MAX);
	m->store.max = HTTPMSG_BODY_BYTES_MAX;
	m->method = m->path = m->query = m->body = BYTES_NONE;
	m->headers_n = m->scanned = m->head_line_n = m->line_n = 0;
	m->minor = 0;
	m->keep_alive = m->expect_continue = m->chunked = m->target_query = false;
	m->accept = m->coding = HTTPMSG_PLAIN;
	m->ext_open = m->ext_value = false;
	m->status = 0;
	m->why = NULL;
	m->length = m->chunk_left = 0;
	m->phase = IN_HEAD;
}

bool httpmsg_started(const struct httpmsg *m)
{
	return m->head.n > 0;
}

size_t httpmsg_body_got(const struct httpmsg *m)
{
	return m->store.n;
}

size_t httpmsg_body_memory(const struct httpmsg *m)
{
	return m->store.cap + m->plain.cap;
}

bool httpmsg_is_packed(const struct httpmsg *m)
{
	return m->coding != HTTPMSG_PLAIN;
}

static enum httpmsg_step bad(struct httpmsg *m, int status, const char *why)
{
	m->status = status;
	m->why = why;
	m->phase = BAD;
	return HTTPMSG_BAD;
}

/* --- feeding ------------------------------------------------------------------------------------------------------ */

static enum httpmsg_step head_done(struct httpmsg *m)
{
	if (!httpmsg_head_parse(m)) {
		m->phase = BAD;
		return HTTPMSG_BAD;
	}
	if (!peer_agrees_on_head(m))
		return bad(m, 400, "the request's headers are ambiguous");
	m->phase = m->chunked ? IN_SIZE : m->length > 0 ? IN_BODY : AT_END;
	m->chunk_left = m->length;
	m->repeatable = m->method.p[0] == 'G' || m->method.p[0] == 'H'; /* GET, HEAD */
	if (m->length > KEEP_BYTES_MAX)
		m->store.max = m->length; /* or the last doubling would waste up to a half */
	return HTTPMSG_HEAD;
}

/*
 * Lines are checked as they arrive, so that a client that ends them with a bare LF gets an error instead of a timeout.
 */
static enum httpmsg_step feed_head(struct httpmsg *m, struct bytes in, size_t *used)
{
	size_t before = m->head.n, room = HTTPMSG_LINE_BYTES_MAX + HTTPMSG_HEAD_BYTES_MAX - before;
	size_t from = before;
	const uint8_t *nl;

	if (in.n == 0)
		return HTTPMSG_MORE;
	if (before == 0 && (in.p[0] < 'A' || in.p[0] > 'Z'))
		return bad(m, 400, "not an HTTP request");
	if (in.n > 1024) {
		/* Copy only up to the end of the head, and not the body. */
		const uint8_t *end = memmem(in.p, in.n, "\r\n\r\n", 4);

		if (end != NULL)
			in.n = (size_t)(end - in.p) + 4;
	}
	*used = in.n < room ? in.n : room;
	buf_put(&m->head, in.p, *used);
	assert(!m->head.over);
	while ((nl = memchr(m->head.p + from, '\n', m->head.n - from)) != NULL) {
		size_t at = (size_t)(nl - m->head.p);

		if (at == m->scanned || nl[-1] != '\r')
			return bad(m, 400, "a line does not end in CRLF");
		if (m->head_line_n == 0)
			m->head_line_n = at + 1;
		if (m->head_line_n > HTTPMSG_LINE_BYTES_MAX)
			return bad(m, 414, "the request line is too long");
		if (at + 1 - m->head_line_n > HTTPMSG_HEAD_BYTES_MAX)
			return bad(m, 431, "the headers are too long");
		if (at == m->scanned + 1) {
			*used -= m->head.n - (at + 1);
			m->head.n = at + 1;
			return head_done(m);
		}
		from = m->scanned = at + 1;
	}
	if (m->head_line_n == 0 && m->head.n >= HTTPMSG_LINE_BYTES_MAX)
		return bad(m, 414, "the request line is too long");
	if (m->head_line_n > 0 && m->head.n - m->head_line_n >= HTTPMSG_HEAD_BYTES_MAX)
		return bad(m, 431, "the headers are too long");
	return HTTPMSG_MORE;
}

static enum httpmsg_step feed_body(struct httpmsg *m, struct bytes in, size_t *used)
{
	*used = in.n < m->chunk_left ? in.n : (size_t)m->chunk_left;
	buf_put(&m->store, in.p, *used);
	assert(!m->store.over);
	m->chunk_left -= *used;
	if (m->chunk_left > 0)
		return HTTPMSG_MORE;
	m->phase = AT_END;
	return HTTPMSG_DONE;
}

/* A byte of the line "size[;name[=token]]... CRLF". */
static const char *chunk_line(struct httpmsg *m, uint8_t c)
{
	int digit = text_hex_digit(c);

	if (m->line_n++ == CHUNK_LINE_MAX)
		return "a chunk line is too long";
	if (c == '\r' && m->line_n > 1 && !m->ext_open) {
		m->phase = IN_SIZE_LF;
		return NULL;
	}
	if (m->phase == IN_SIZE) {
		if (c == ';' && m->line_n > 1) {
			m->phase = IN_EXT;
			m->ext_open = true;
			m->ext_value = false;
			return NULL;
		}
		if (digit < 0 || m->line_n > 8)
			return "a chunk size is not 1 to 8 hexadecimal digits";
		m->chunk_left = m->chunk_left * 16 + (unsigned)digit;
		return NULL;
	}
	if (httpmsg_head_token(c))
		m->ext_open = false;
	else if (c == ';' && !m->ext_open)
		m->ext_open = true, m->ext_value = false;
	else if (c == '=' && !m->ext_open && !m->ext_value)
		m->ext_open = m->ext_value = true;
	else
		return "a chunk extension is malformed";
	return NULL;
}

/* One byte of chunk framing.  NULL, or why it is refused. */
static const char *chunk_byte(struct httpmsg *m, uint8_t c)
{
	static const char *const crlf = "chunk framing is not CRLF";

	switch (m->phase) {
	case IN_SIZE:
	case IN_EXT:
		return chunk_line(m, c);
	case IN_SIZE_LF:
		m->phase = m->chunk_left > 0 ? IN_DATA : IN_LAST_CR;
		return c == '\n' ? NULL : crlf;
	case IN_DATA_CR:
		m->phase = IN_DATA_LF;
		return c == '\r' ? NULL : crlf;
	case IN_DATA_LF:
		m->phase = IN_SIZE;
		m->line_n = 0;
		return c == '\n' ? NULL : crlf;
	case IN_LAST_CR:
		m->phase = IN_LAST_LF;
		return c == '\r' ? NULL : "trailers are not supported";
	default:
		assert(m->phase == IN_LAST_LF);
		m->phase = AT_END;
		return c == '\n' ? NULL : crlf;
	}
}

static enum httpmsg_step feed_chunks(struct httpmsg *m, struct bytes in, size_t *used)
{
	size_t i = 0;

	while (i < in.n && m->phase != AT_END) {
		if (m->phase == IN_DATA) {
			size_t n = in.n - i < m->chunk_left ? in.n - i : (size_t)m->chunk_left;

			buf_put(&m->store, in.p + i, n);
			assert(!m->store.over);
			m->chunk_left -= n;
			i += n;
			if (m->chunk_left == 0)
				m->phase = IN_DATA_CR;
		} else {
			const char *why = chunk_byte(m, in.p[i++]);

			if (why != NULL)
				return bad(m, 400, why);
			if (m->chunk_left > HTTPMSG_BODY_BYTES_MAX - m->store.n)
				return bad(m, 413, "the body has more than 16 MB");
		}
	}
	*used = i;
	if (!peer_feed(m->peer, (struct bytes){ in.p, i }) || m->peer->messages != (m->phase == AT_END) ||
	    m->peer->body_n != m->store.n)
		return bad(m, 400, "the chunked encoding is ambiguous");
	return m->phase == AT_END ? HTTPMSG_DONE : HTTPMSG_MORE;
}

enum httpmsg_step httpmsg_feed(struct httpmsg *m, struct bytes in, size_t *used)
{
	enum httpmsg_step step;

	*used = 0;
	switch (m->phase) {
	case IN_HEAD:
		return feed_head(m, in, used);
	case IN_BODY:
		step = feed_body(m, in, used);
		break;
	case AT_END:
		step = HTTPMSG_DONE;
		break;
	default:
		assert(m->phase != BAD);
		step = feed_chunks(m, in, used);
	}
	if (step == HTTPMSG_DONE)
		m->body = buf_view(&m->store);
	return step;
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

struct bytes httpmsg_header(const struct httpmsg *m, const char *name, size_t *count)
{
	struct bytes found = BYTES_NONE;
	size_t n = 0, length = strlen(name);

	for (size_t i = 0; i < m->headers_n; i++)
		if (m->headers[i].name.n == length && httpmsg_name_is(m->headers[i].name, name) && n++ == 0)
			found = m->headers[i].value;
	if (count != NULL)
		*count = n;
	return found;
}

/* zlib's windowBits for the body's format.  "deflate" means the zlib format, but many clients send raw deflate. */
static int window_bits(const struct httpmsg *m)
{
	const uint8_t *p = m->body.p;

	if (m->coding == HTTPMSG_GZIP)
		return 15 + 16;
	return m->body.n >= 2 && (p[0] & 15) == Z_DEFLATED && (p[0] << 8 | p[1]) % 31 == 0 ? 15 : -15;
}

int httpmsg_unpack(struct httpmsg *m, struct bytes *out)
{
	z_stream z = { .next_in = (Bytef *)m->body.p, .avail_in = (uInt)m->body.n };
	int rc = Z_OK;

	assert(m->phase == AT_END);
	*out = m->body;
	if (m->coding == HTTPMSG_PLAIN)
		return 0;
	buf_clear(&m->plain);
	if (inflateInit2(&z, window_bits(m)) != Z_OK)
		return 400;
	while (rc == Z_OK && m->plain.n <= HTTPMSG_BODY_BYTES_MAX) {
		size_t room = HTTPMSG_BODY_BYTES_MAX + 1 - m->plain.n;

		room = room < KEEP_BYTES_MAX ? room : KEEP_BYTES_MAX;
		z.next_out = buf_room(&m->plain, room);
		z.avail_out = (uInt)room;
		rc = inflate(&z, Z_NO_FLUSH);
		m->plain.n += room - z.avail_out;
		if (rc == Z_STREAM_END && z.avail_in > 0 && m->coding == HTTPMSG_GZIP)
			rc = inflateReset(&z); /* a gzip file may have several members */
	}
	inflateEnd(&z);
	if (m->plain.n > HTTPMSG_BODY_BYTES_MAX)
		return 413;
	if (rc != Z_STREAM_END || z.avail_in > 0)
		return 400;
	*out = buf_view(&m->plain);
	return 0;
}
