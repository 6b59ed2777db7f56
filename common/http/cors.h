/*
 * cors: the headers that a browser needs before a page of another origin may read an answer.
 * Source: the Fetch standard, "CORS protocol"; the headers that the real service sends.
 */
#ifndef COMMON_HTTP_CORS_H
#define COMMON_HTTP_CORS_H

#include "http/httpmsg.h"
#include "http/origin_check.h"

#define CORS_HEADERS_MAX 5

/* Is this a CORS preflight request: method OPTIONS with an Origin? */
bool cors_preflight(const struct httpmsg *m);
/*
 * The headers that every answer to m gets, into h; returns how many.  None if m has no Origin, or one that g refuses.
 * Values are m's.
 *   g  NULL: no origin is refused
 */
size_t cors_headers(const struct httpmsg *m, const struct origin_check *g, struct httpmsg_header h[CORS_HEADERS_MAX]);

#endif
