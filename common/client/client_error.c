#include "client/client_error.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "json/json_fields.h"

/* A type may have a namespace before a #, and a URL behind a colon. */
static void read_type(const char *full, char type[CLIENT_TYPE_MAX])
{
	size_t end = strcspn(full, ":"), start = end;

	while (start > 0 && full[start - 1] != '#')
		start--;
	snprintf(type, CLIENT_TYPE_MAX, "%.*s",
	         (int)(end - start < CLIENT_TYPE_MAX ? end - start : CLIENT_TYPE_MAX - 1), full + start);
}

static void read_error(int status, struct bytes body, const char *header, char type[CLIENT_TYPE_MAX],
                       char message[CLIENT_MESSAGE_MAX])
{
	char *full = NULL, *code = NULL, *text = NULL;
	const struct json_field m[] = { { "__type", .text = &full },
		                        { "code", .text = &code },
		                        { "message", .text = &text },
		                        { "Message", .text = &text } };

	json_fields_parse(body, m, ARRAY_LEN(m));
	read_type(full != NULL ? full : header[0] != '\0' || code == NULL ? header : code, type);
	snprintf(message, CLIENT_MESSAGE_MAX, "%s", text != NULL ? text : "");
	free(full);
	free(code);
	free(text);
	if (type[0] == '\0' && message[0] == '\0')
		snprintf(message, CLIENT_MESSAGE_MAX, "the server responded with HTTP status %d and an unreadable body",
		         status);
}

void client_error_read(int status, struct bytes body, char type[CLIENT_TYPE_MAX], char message[CLIENT_MESSAGE_MAX])
{
	read_error(status, body, "", type, message);
}

void client_error_read_answer(const struct client_http_answer *head, struct client_answer *a)
{
	static const char header[] = "x-amz-security-token:";
	char *token;

	read_error(a->status, buf_view(&a->body), head->error_type, a->type, a->message);
	token = strstr(a->message, header); /* AWS quotes the request whose signature it refuses */
	if (token != NULL)
		token[sizeof header - 1] = '\0';
	if (a->status / 100 == 3 && head->location[0] != '\0')
		snprintf(a->message, sizeof a->message,
		         "the server redirects to %s (HTTP status %d); if you trust that, make it the endpoint",
		         head->location, a->status);
}

static const struct wording {
	enum client_cause cause;
	bool (*match)(struct bytes message, struct bytes words);
	const char *words;
} wordings[] = {
	{ CAUSE_INDEX_KEY_MISFITS, bytes_contains, " IndexName: " },
	{ CAUSE_INDEX_NOT_CONSISTENT, bytes_starts,
	  "Strongly consistent read is not supported on Global Secondary Indexes" },
	{ CAUSE_INDEX_NOT_CONSISTENT, bytes_starts, "Consistent reads are not supported on global secondary indexes" },
	{ CAUSE_KEY_TYPE_DIFFERS, bytes_starts, "Key attribute's data type should match" },
	{ CAUSE_MALFORMED_STATEMENT, bytes_starts, "Statement wasn't well formed" },
	{ CAUSE_NO_SUCH_RESOURCE, bytes_starts, "Requested resource not found" },
	{ CAUSE_NO_SUCH_SHARD, bytes_contains, "Shard does not exist" },
	{ CAUSE_NOT_SUPPORTED, bytes_contains, "is not supported" },
	{ CAUSE_ORDER_NEEDS_KEY, bytes_contains, " ORDER BY clause" },
	{ CAUSE_REPLICA_EXISTS, bytes_contains, "already existed as tables" },
	{ CAUSE_RETRY_LATER, bytes_contains, "retry later" },
	{ CAUSE_STATEMENT_LACKS_KEY, bytes_starts, "Where clause does not contain a mandatory equality" },
	{ CAUSE_TASK_TIMED_OUT, bytes_starts, "Task timed out" },
	{ CAUSE_WRONG_CLOCK, bytes_starts, "Signature expired" },
	{ CAUSE_WRONG_CLOCK, bytes_starts, "Signature not yet current" },
	{ CAUSE_WRONG_REGION, bytes_starts, "Credential should be scoped to a valid region" },
};

bool client_error_says(struct bytes message, enum client_cause cause)
{
	for (const struct wording *w = wordings; w < wordings + ARRAY_LEN(wordings); w++)
		if (w->cause == cause && w->match(message, bytes_str(w->words)))
			return true;
	return false;
}

bool client_error_is(const struct client_answer *a, enum client_cause cause)
{
	return client_error_says(bytes_str(a->message), cause);
}

bool client_error_names(const struct client_answer *a, const char *name)
{
	return strstr(a->message, name) != NULL;
}

void client_error_drop_count(char *message)
{
	static const char count[] = "1 validation error detected: ";
	const size_t n = sizeof count - 1;

	if (strncmp(message, count, n) == 0 && strstr(message, " failed to satisfy constraint") == NULL)
		memmove(message, message + n, strlen(message + n) + 1);
}

bool client_error_blames_key(const struct client_answer *a)
{
	static const char *const types[] = { "ExpiredToken",          "ExpiredTokenException",
		                             "InvalidClientTokenId",  "InvalidSignatureException",
		                             "RequestExpired",        "RequestTimeTooSkewed",
		                             "SignatureDoesNotMatch", "UnrecognizedClientException" };

	return bytes_among(bytes_str(a->type), types, ARRAY_LEN(types));
}

bool client_error_is_throttling(const struct client_answer *a)
{
	static const char *const types[] = { "ProvisionedThroughputExceededException",
		                             "ReplicatedWriteConflictException",
		                             "RequestLimitExceeded",
		                             "RequestThrottled",
		                             "RequestThrottledException",
		                             "RequestTimeout",
		                             "RequestTimeoutException",
		                             "ThrottledException",
		                             "Throttling",
		                             "ThrottlingException",
		                             "TooManyRequestsException",
		                             "TransactionInProgressException" };
	/* Waiting does not help with the other limits of tables, such as their number. */
	static const char *const rates[] = { "rate exceeded", "too many operations",
		                             "created, updated, or deleted simultaneously" };

	if (strcmp(a->type, "LimitExceededException") != 0)
		return a->status == 429 || bytes_among(bytes_str(a->type), types, ARRAY_LEN(types));
	for (size_t i = 0; i < ARRAY_LEN(rates); i++)
		if (strcasestr(a->message, rates[i]) != NULL)
			return true;
	return a->of_streams || a->status == 429;
}

void client_error_join(struct buf *out, const char *type, const char *message)
{
	buf_fmt(out, "%s%s%s", type, type[0] != '\0' && message[0] != '\0' ? ": " : "", message);
}
