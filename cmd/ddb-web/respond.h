/* respond: the answers under api/, which are all JSON. */
#ifndef WEB_RESPOND_H
#define WEB_RESPOND_H

#include "http/http.h"
#include "json/json.h"

void respond_json(struct http_req *req, int status, struct buf *json); /* frees json */
void respond_error(struct http_req *req, int status, const char *type, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));

/* A member with the message of a server or a command, which may be any bytes.  It ends before a session token. */
void respond_put_message(struct json_write *w, const char *name, struct bytes text);

#endif
