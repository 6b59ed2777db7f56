#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "function_impl.h"
#include "mapping/answer.h"

#define SHOWN_BYTES_MAX 300 /* of an answer, in a message */

int function_open(struct function *f, const struct function_opts *o)
{
	*f = (struct function){ .o = o };
	buf_init(&f->answer.body, ANSWER_BYTES_MAX);
	if (o->url == NULL) {
		f->program = function_command_find(o->command[0]);
		return f->program != NULL ? 0 : DDB_EXIT_USAGE;
	}
	if (!service_url_init(&f->place, o->url)) {
		log_err("--url: \"%s\" is not of the form http[s]://HOST[:PORT]/PATH, without user and query", o->url);
		return DDB_EXIT_USAGE;
	}
	if (f->place.https)
		f->curl = client_curl_new(f->place.url, NULL);
	else
		f->http = client_http_new(f->place.host, f->place.port);
	return f->curl != NULL || f->http != NULL ? 0 : DDB_EXIT_IO;
}

void function_close(struct function *f)
{
	free(f->program);
	service_url_fini(&f->place);
	client_http_free(f->http);
	client_curl_free(f->curl);
	buf_fini(&f->answer.body);
}

const char *function_name(const struct function_opts *o)
{
	return o->url != NULL ? o->url : o->command[0];
}

enum function_end function_fail(struct function *f, enum function_end end, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(f->why, sizeof f->why, fmt, ap);
	va_end(ap);
	return end;
}

/* These come from what stands before a function, whatever the event is. */
static bool is_turned_away(int status)
{
	return status / 100 == 3 || status == 401 || status == 403 || status == 404 || status == 405 || status == 429 ||
	       status == 503;
}

static enum function_end judge_answer(struct function *f)
{
	const struct client_http_answer *a = &f->answer;
	struct bytes shown = { a->body.p, a->body.n < SHOWN_BYTES_MAX ? a->body.n : SHOWN_BYTES_MAX };

	if (shown.n == 0)
		shown = BYTES_LIT("no details");
	if (a->status / 100 != 2)
		return function_fail(f, is_turned_away(a->status) ? FUNCTION_UNREACHED : FUNCTION_FAILED,
		                     "HTTP status %d: %.*s", a->status, BYTES_ARG(shown));
	if (a->function_error || answer_is_error(buf_view(&a->body)))
		return function_fail(f, FUNCTION_FAILED, "it reported an error: %.*s", BYTES_ARG(shown));
	if (f->o->empty == FUNCTION_EMPTY_FAILURE && answer_is_blank(buf_view(&a->body)))
		return function_fail(f, FUNCTION_FAILED, "its response is empty, which in AWS SAM means a timeout");
	return FUNCTION_ANSWERED;
}

/* Status 202 and 204 promise no body. */
bool function_is_doubtful(const struct function *f)
{
	return f->o->url != NULL && f->o->empty == FUNCTION_EMPTY_WARN && f->answer.status == 200 &&
	       answer_is_blank(buf_view(&f->answer.body));
}

bool function_is_invoke(const struct function *f)
{
	return strstr(f->place.path, "/invocations") != NULL;
}

static enum function_end post(struct function *f, struct bytes event)
{
	const struct httpmsg_header headers[] = {
		{ BYTES_LIT("Host"), bytes_str(f->place.authority) },
		{ BYTES_LIT("Content-Type"), BYTES_LIT("application/json") },
	};
	const struct client_http_request r = {
		"POST", f->place.path, headers, ARRAY_LEN(headers), event, clock_ms() + f->o->timeout_ms,
	};
	bool tls;
	enum client_http_end end = f->curl != NULL ? client_curl_do(f->curl, &r, &f->answer, &tls)
	                                           : client_http_do(f->http, &r, &f->answer);

	if (end == CLIENT_HTTP_ANSWERED)
		return judge_answer(f);
	return function_fail(f, end == CLIENT_HTTP_UNSENT ? FUNCTION_UNREACHED : FUNCTION_FAILED, "%s", f->answer.why);
}

enum function_end function_call(struct function *f, struct bytes event, int lock_fd)
{
	buf_clear(&f->answer.body);
	return f->o->url != NULL ? post(f, event) : function_command_call(f, event, lock_fd);
}
