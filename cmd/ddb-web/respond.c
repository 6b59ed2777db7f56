#include "respond.h"

#include <stdlib.h>
#include <string.h>

#include "base/escape.h"
#include "base/mem.h"

/* A server that refuses a signature quotes the signed headers. */
#define TOKEN_HEADER "x-amz-security-token:"

void respond_json(struct http_req *req, int status, struct buf *json)
{
	if (json->over || json->n > HTTP_ANSWER_BYTES_MAX)
		respond_error(req, 502, "TooLarge", "The answer has more than %zu MB; ask for less.",
		              HTTP_ANSWER_BYTES_MAX >> 20);
	else
		http_answer(req, status, "application/json", buf_view(json));
	buf_fini(json);
}

void respond_error(struct http_req *req, int status, const char *type, const char *fmt, ...)
{
	struct buf json = { 0 };
	struct json_write w = { .b = &json };
	char *message;
	va_list ap;

	va_start(ap, fmt);
	message = mem_vfmt(fmt, ap);
	va_end(ap);
	json_write_object(&w);
	json_put_str(&w, "__type", type);
	respond_put_message(&w, "message", bytes_str(message));
	json_write_object_end(&w);
	respond_json(req, status, &json);
	free(message);
}

void respond_put_message(struct json_write *w, const char *name, struct bytes text)
{
	const uint8_t *secret = text.n > 0 ? memmem(text.p, text.n, TOKEN_HEADER, strlen(TOKEN_HEADER)) : NULL;
	struct buf escaped = { 0 };

	if (secret != NULL)
		text.n = (size_t)(secret - text.p);
	escape_put(&escaped, text, "\n\t");
	json_put_string(w, name, buf_view(&escaped));
	buf_fini(&escaped);
}
