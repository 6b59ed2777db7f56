#include "http/cors.h"

bool cors_preflight(const struct httpmsg *m)
{
	return bytes_is(m->method, "OPTIONS") && httpmsg_header(m, "origin", NULL).n > 0;
}

size_t cors_headers(const struct httpmsg *m, const struct origin_check *g, struct httpmsg_header h[CORS_HEADERS_MAX])
{
	struct bytes origin = httpmsg_header(m, "origin", NULL), method, headers;
	size_t n = 0;

	if (origin.n == 0 || (g != NULL && !origin_check_origin_ok(g, origin)))
		return 0;
	h[n++] = (struct httpmsg_header){ BYTES_LIT("Access-Control-Allow-Origin"), BYTES_LIT("*") };
	/*
	 * SDKs set their clock by Date, and quote the request id in errors.  x-amz-crc32 is not exposed: it is the
	 * checksum of the compressed body, and a browser shows only the decompressed one.
	 */
	h[n++] = (struct httpmsg_header){ BYTES_LIT("Access-Control-Expose-Headers"),
		                          BYTES_LIT("Date, x-amzn-RequestId") };
	if (!cors_preflight(m))
		return n;
	method = httpmsg_header(m, "access-control-request-method", NULL);
	headers = httpmsg_header(m, "access-control-request-headers", NULL);
	h[n++] = (struct httpmsg_header){ BYTES_LIT("Access-Control-Max-Age"), BYTES_LIT("172800") };
	if (method.n > 0)
		h[n++] = (struct httpmsg_header){ BYTES_LIT("Access-Control-Allow-Methods"), method };
	if (headers.n > 0)
		h[n++] = (struct httpmsg_header){ BYTES_LIT("Access-Control-Allow-Headers"), headers };
	return n;
}
