/* client_error: the body of an error of DynamoDB's API, as a client reads it. */
#ifndef COMMON_CLIENT_CLIENT_ERROR_H
#define COMMON_CLIENT_CLIENT_ERROR_H

#include "client/client.h"

/*
 * type gets __type without its namespace.  Both are truncated, and empty if the body lacks them.  If it lacks both, the
 * message says so, and names the HTTP status.
 */
void client_error_read(int status, struct bytes body, char type[CLIENT_TYPE_MAX], char message[CLIENT_MESSAGE_MAX]);

#endif
