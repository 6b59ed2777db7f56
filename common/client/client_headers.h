/*
 * client_headers: the headers of an answer, from the lines that libcurl reports.  libcurl keeps them itself only since
 * version 7.83.
 * Only the last head counts, not that of a "100 Continue" or of a proxy.  Trailers and folded lines are left out.
 */
#ifndef COMMON_CLIENT_CLIENT_HEADERS_H
#define COMMON_CLIENT_CLIENT_HEADERS_H

#include "base/bytes.h"

#define CLIENT_HEADERS_BYTES_MAX ((size_t)64 << 10)

struct client_headers {   /* zeroed is empty */
	struct buf pairs; /* name, 0, value, 0, and so on */
	size_t bytes;     /* of all lines, kept or not */
	bool in_head;
};

/* For CURLOPT_HEADERFUNCTION.  Beyond CLIENT_HEADERS_BYTES_MAX it returns 0, which ends the transfer. */
size_t client_headers_add(char *line, size_t one, size_t n, void *headers);
/* The first value of that name, in any case, or NULL.  It is valid until h changes. */
const char *client_headers_get(const struct client_headers *h, const char *name);
void client_headers_fini(struct client_headers *h); /* leaves h empty */

#endif
