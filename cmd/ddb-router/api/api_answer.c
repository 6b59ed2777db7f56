/* Source: the API's models, for the namespaces of error types. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "api/api_answer.h"
#include "api/api_audit.h"
#include "api/api_impl.h"
#include "base/clock.h"
#include "budget/budget.h"
#include "auth/gate.h"
#include "inject/inject.h"
#include "trace/trace.h"

#define MESSAGE_MAX ((size_t)EXPR_MESSAGE_BYTES_MAX + 4096)

static const char json_1_0[] = "application/x-amz-json-1.0", json_1_1[] = "application/x-amz-json-1.1";

static void send_json(struct http_req *http, int status, struct bytes body)
{
	struct bytes type = httpmsg_header(http_msg(http), "content-type", NULL);

	http_answer(http, status, bytes_starts(type, BYTES_LIT("application/x-amz-json-1.1")) ? json_1_1 : json_1_0,
	            body);
}

/* An error message may quote the client's bytes, truncated anywhere.  JSON must be valid UTF-8. */
static void write_text(struct json_write *w, const char *text)
{
	struct bytes t = bytes_str(text);
	char copy[256];
	size_t n = 0;

	if (bytes_utf8(t)) {
		json_write_string(w, t);
		return;
	}
	for (size_t i = 0; i < t.n && n + 1 < sizeof copy; i++)
		copy[n++] = t.p[i] < 0x80 ? (char)t.p[i] : '?';
	copy[n] = '\0';
	json_write_str(w, copy);
}

static struct json_write *begin_object(struct api *a)
{
	buf_clear(&a->out);
	a->w = (struct json_write){ .b = &a->out };
	json_write_object(&a->w);
	return &a->w;
}

static void write_error(struct api *a, const char *space, const char *type, const char *name, const char *message)
{
	struct json_write *w = begin_object(a);
	char whole[160];

	a->error = type;
	snprintf(whole, sizeof whole, "%s%s", space, type);
	json_put_str(w, "__type", whole);
	if (message != NULL) {
		json_write_name(w, name);
		write_text(w, message);
	}
}

void api_answer_error(struct api *a, struct http_req *http, int status, const char *space, const char *type,
                      const char *message)
{
	recent_ended(&a->recent, status >= 500 ? TRAFFIC_5XX : TRAFFIC_4XX, clock_ms());
	if (a->r->trace != NULL)
		trace_refusal(a->r, http, status, type, message);
	write_error(a, space, type, "message", message);
	json_write_object_end(&a->w);
	send_json(http, status, buf_view(&a->out));
}

void api_answer_text(struct http_req *http, int status, struct bytes text)
{
	http_answer(http, status, "text/plain", text);
}

/* --- answers to a parsed request ---------------------------------------------------------------------------------- */

struct json_write *api_begin(struct api_req *q)
{
	return begin_object(q->api);
}

static void answer_and_end(struct api_req *q, int status, struct bytes body)
{
	struct api *a = q->api;
	bool lost;

	if (body.n > HTTP_BUDGET_SMALL_BYTES && !budget_may_send(q->r, http_msg(q->http), body.n)) {
		const struct result_info *info = result_info(RESULT_OVERLOADED);

		write_error(a, API_SPACE_DYNAMODB, info->api, "message", BUDGET_SHORT);
		json_write_object_end(&a->w);
		status = info->http;
		body = buf_view(&a->out);
	}
	lost = q->inject != NULL && status == 200 && inject_loses_answer(q);
	if (q->r->audit != NULL)
		api_audit_end(q, status, q->api->error);
	if (q->traced != NULL)
		trace_end(q, status, q->api->error, body);
	if (lost)
		http_answer_never(q->http);
	else
		send_json(q->http, status, body);
	api_ended(q, status);
}

static void send_and_end(struct api_req *q, int status)
{
	struct api *a = q->api;

	json_write_object_end(&a->w);
	if (a->out.over) {
		write_error(a, API_SPACE_DYNAMODB, "InternalServerError", "message", "The answer is too large");
		json_write_object_end(&a->w);
		status = 500;
	}
	answer_and_end(q, status, buf_view(&a->out));
}

void api_end(struct api_req *q)
{
	send_and_end(q, 200);
}

void api_answer_json(struct api_req *q, struct bytes body)
{
	answer_and_end(q, 200, body);
}

void api_answer_nothing(struct api_req *q)
{
	api_answer_json(q, BYTES_NONE);
}

void api_answer_time(struct json_write *w, const char *name, uint64_t us)
{
	json_write_name(w, name);
	if (us % 1000000 < 1000)
		json_write_u64(w, us / 1000000);
	else
		json_write_double(w, (double)(us / 1000) / 1000, 3);
}

void api_error(struct api_req *q, int status, const char *type, const char *message)
{
	write_error(q->api, API_SPACE_SERVICE, type, "Message", message);
	send_and_end(q, status);
}

/* Source: the developer guide, "Error handling with DynamoDB"; API reference, the errors of GetRecords. */
void api_refuse_rate(struct api_req *q)
{
	static const char text[] = "Rate of requests exceeds the allowed throughput.";

	if (strcmp(q->op->name, "GetRecords") == 0)
		write_error(q->api, API_SPACE_DYNAMODB, result_info(RESULT_LIMIT)->api, "message", text);
	else
		write_error(q->api, API_SPACE_AVAILABILITY, "ThrottlingException", "message", text);
	send_and_end(q, 400);
}

/* Source: API reference, ThrottlingReason. */
static void write_throttled(struct api *a, const struct api_throttled *t, const char *text)
{
	static const struct {
		const char *space, *type, *reasons, *why;
	} limits[] = {
		[API_LIMIT_PROVISIONED] = { API_SPACE_DYNAMODB, "ProvisionedThroughputExceededException",
		                            "ThrottlingReasons", "ProvisionedThroughputExceeded" },
		[API_LIMIT_MAX] = { API_SPACE_AVAILABILITY, "ThrottlingException", "throttlingReasons",
		                    "MaxOnDemandThroughputExceeded" },
		[API_LIMIT_ACCOUNT] = { API_SPACE_DYNAMODB, "RequestLimitExceeded", "ThrottlingReasons",
		                        "AccountLimitExceeded" },
		[API_LIMIT_PARTITION] = { API_SPACE_DYNAMODB, "ProvisionedThroughputExceededException",
		                          "ThrottlingReasons", "KeyRangeThroughputExceeded" },
		[API_LIMIT_HOT_KEY] = { API_SPACE_AVAILABILITY, "ThrottlingException", "throttlingReasons",
		                        "KeyRangeThroughputExceeded" },
	};
	struct json_write *w = &a->w;
	char reason[64];

	snprintf(reason, sizeof reason, "%s%s%s", t->index ? "Index" : "Table", t->write ? "Write" : "Read",
	         limits[t->limit].why);
	write_error(a, limits[t->limit].space, limits[t->limit].type, "message", text);
	json_put_array(w, limits[t->limit].reasons);
	json_write_object(w);
	json_put_str(w, "reason", reason);
	json_put_string(w, "resource", buf_view(&t->resource));
	json_write_object_end(w);
	json_write_array_end(w);
}

static void write_result(struct api_req *q, enum result result, const char *text)
{
	const struct result_info *info = result_info(result);
	const char *space = result == RESULT_INVALID ? API_SPACE_VALIDATE
	                    : result == RESULT_NOT_SUPPORTED || result == RESULT_UNKNOWN_VERB ||
	                                    result == RESULT_ACCESS_DENIED
	                            ? API_SPACE_SERVICE
	                    : result == RESULT_EXPIRED_ITERATOR || result == RESULT_TRIMMED ? API_SPACE_STREAMS
	                                                                                    : API_SPACE_DYNAMODB;

	if (text == NULL || text[0] == '\0')
		text = info->message != NULL ? info->message : "";
	if (result == RESULT_THROTTLED && q->throttled.resource.n > 0)
		write_throttled(q->api, &q->throttled, text);
	else
		write_error(q->api, space, info->api, "message", text);
}

void api_refuse(struct api_req *q, enum result result, const char *fmt, ...)
{
	struct buf *b = &q->api->scratch;
	char *text;
	va_list ap;
	int n;

	if (fmt == NULL) {
		api_fail(q, result, BYTES_NONE);
		return;
	}
	buf_clear(b);
	text = (char *)buf_room(b, MESSAGE_MAX);
	va_start(ap, fmt);
	n = vsnprintf(text, MESSAGE_MAX, fmt, ap);
	va_end(ap);
	if (q->on_outcome != NULL) {
		api_inner_end(q,
		              &(struct api_outcome){ .result = result, .text = n < 0 ? BYTES_NONE : bytes_str(text) });
		return;
	}
	write_result(q, result, n < 0 ? NULL : text);
	send_and_end(q, result_info(result)->http);
}

void api_fail(struct api_req *q, enum result result, struct bytes text)
{
	struct buf *b = &q->api->scratch;

	if (q->on_outcome != NULL) {
		api_inner_end(q,
		              &(struct api_outcome){ .result = result,
		                                     .text = text,
		                                     .throttled = result == RESULT_THROTTLED ? &q->throttled : NULL });
		return;
	}
	if (result == RESULT_ACCESS_DENIED && text.n == 0)
		text = gate_refusal(q);
	buf_clear(b);
	buf_put(b, text.p, text.n < MESSAGE_MAX ? text.n : MESSAGE_MAX);
	buf_u8(b, 0);
	write_result(q, result, (const char *)b->p);
	send_and_end(q, result_info(result)->http);
}

void api_fail_item(struct api_req *q, enum result result, struct bytes item)
{
	if (q->on_outcome != NULL) {
		buf_clear(&q->api->scratch);
		buf_lenbytes(&q->api->scratch, item);
		api_inner_end(q, &(struct api_outcome){ .result = result, .items = buf_view(&q->api->scratch) });
		return;
	}
	write_result(q, result, NULL);
	json_write_name(&q->api->w, "Item");
	djson_write_item(&q->api->w, item);
	send_and_end(q, result_info(result)->http);
}

struct json_write *api_begin_refusal(struct api_req *q, enum result result, const char *message)
{
	write_result(q, result, message);
	return &q->api->w;
}

struct json_write *api_begin_error(struct api_req *q, const char *type, struct bytes message)
{
	struct buf *b = &q->api->scratch;

	buf_clear(b);
	buf_put(b, message.p, message.n < MESSAGE_MAX ? message.n : MESSAGE_MAX);
	buf_u8(b, 0);
	write_error(q->api, q->op->service == NULL ? API_SPACE_DYNAMODB : "", type, "Message", (const char *)b->p);
	return &q->api->w;
}

void api_end_error(struct api_req *q)
{
	send_and_end(q, 400);
}
