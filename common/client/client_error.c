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
		snprintf(message, CLIENT_MESSAGE_MAX, "the server answered with HTTP status %d and an unreadable body",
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
