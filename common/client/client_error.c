#include "client/client_error.h"

#include <stdio.h>

#include "json/json.h"

#define DEPTH_MAX 32

/* "com.amazonaws.dynamodb.v20120810#ResourceNotFoundException" */
static struct bytes without_namespace(struct bytes type)
{
	for (size_t i = type.n; i > 0; i--)
		if (type.p[i - 1] == '#')
			return (struct bytes){ type.p + i, type.n - i };
	return type;
}

void client_error_read(int status, struct bytes body, char type[CLIENT_TYPE_MAX], char message[CLIENT_MESSAGE_MAX])
{
	struct json_read r;

	type[0] = message[0] = '\0';
	json_read_init(&r, body, DEPTH_MAX);
	if (json_read_next(&r) == JSON_OBJECT) {
		while (json_read_next(&r) == JSON_KEY) {
			bool is_type = bytes_is(r.str, "__type");
			bool is_message = bytes_is(r.str, "message") || bytes_is(r.str, "Message");

			if (json_read_next(&r) == JSON_STRING && is_type)
				snprintf(type, CLIENT_TYPE_MAX, "%.*s", BYTES_ARG(without_namespace(r.str)));
			else if (r.token == JSON_STRING && is_message)
				snprintf(message, CLIENT_MESSAGE_MAX, "%.*s", BYTES_ARG(r.str));
			else
				json_read_skip(&r);
		}
	}
	json_read_fini(&r);
	if (type[0] == '\0' && message[0] == '\0')
		snprintf(message, CLIENT_MESSAGE_MAX, "the server answered with HTTP status %d and an unreadable body",
		         status);
}
