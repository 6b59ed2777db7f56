#include "client/client_error.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "json/json_fields.h"

void client_error_read(int status, struct bytes body, char type[CLIENT_TYPE_MAX], char message[CLIENT_MESSAGE_MAX])
{
	char *full = NULL, *text = NULL;
	const struct json_field m[] = { { "__type", .text = &full },
		                        { "message", .text = &text },
		                        { "Message", .text = &text } };
	const char *hash;

	json_fields_parse(body, m, ARRAY_LEN(m));
	hash = full != NULL ? strrchr(full, '#')
	                    : NULL; /* com.amazonaws.dynamodb.v20120810#ResourceNotFoundException */
	snprintf(type, CLIENT_TYPE_MAX, "%s", hash != NULL ? hash + 1 : full != NULL ? full : "");
	snprintf(message, CLIENT_MESSAGE_MAX, "%s", text != NULL ? text : "");
	free(full);
	free(text);
	if (type[0] == '\0' && message[0] == '\0')
		snprintf(message, CLIENT_MESSAGE_MAX, "the server answered with HTTP status %d and an unreadable body",
		         status);
}
