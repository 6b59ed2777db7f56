/*
 * bench_http: reads one HTTP/1.1 answer from the bytes that have come so far.  It knows as little of HTTP as a load
 * generator needs, and refuses an answer that it does not understand.  llhttp would need a fifth more
 * instructions for an answer of the router (2,750 for 2,290), on cores that the generator may share with the cluster.
 * Does not: I/O; content codings; answers that end where the connection does.
 */
#ifndef BENCH_BENCH_HTTP_H
#define BENCH_BENCH_HTTP_H

#include <stdint.h>

#include "base/bytes.h"

#define BENCH_HTTP_HEAD_BYTES_MAX ((size_t)16 << 10)
#define BENCH_HTTP_BODY_BYTES_MAX ((size_t)4 << 20)
#define BENCH_HTTP_BYTES_MAX (BENCH_HTTP_HEAD_BYTES_MAX + 2 * BENCH_HTTP_BODY_BYTES_MAX) /* with the frames of chunks */

enum bench_http_step { BENCH_HTTP_MORE, BENCH_HTTP_DONE, BENCH_HTTP_BAD };

/* A zeroed one is ready for the next answer. */
struct bench_http {
	int status; /* from BENCH_HTTP_DONE on: 200..599 */
	bool keep_alive;
	struct bytes body; /* without the framing; points into the input */

	/* Private. */
	size_t head_n, length; /* length: of the body, or of its chunks so far */
	size_t at;             /* of the next chunk's line */
	bool chunked, told;    /* told: the answer had a Content-Length */
};

/*
 * Read on.
 *   in  everything of this answer so far, from its first byte; the bytes of a chunked body are moved together in it
 * After BENCH_HTTP_DONE the answer is all that in holds.  If there are more bytes, the result is BENCH_HTTP_BAD.
 */
enum bench_http_step bench_http_read(struct bench_http *h, struct buf *in);

#endif
