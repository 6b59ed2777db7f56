/*
 * guard: decides whether a request comes from the user's own page.  Source: cmd/ddb-web/DESIGN, Threats.
 * Does not: do I/O.
 */
#ifndef WEB_GUARD_H
#define WEB_GUARD_H

#include "http/httpmsg.h"

#define GUARD_API "/api/"

/* Of every answer. */
#define GUARD_HEADERS                                                                                        \
	"Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; " \
	"connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "                  \
	"require-trusted-types-for 'script'\r\n"                                                             \
	"Referrer-Policy: same-origin\r\n"                                                                   \
	"X-Content-Type-Options: nosniff\r\n"                                                                \
	"Cache-Control: no-store"

/* Returns why m is refused, as a text for the user.  Or NULL, and *path is what follows the token: "", or "/...". */
const char *guard_check(const struct httpmsg *m, const char *token, struct bytes *path);

#endif
