/* prefetch: has the processor load memory that is needed soon, so that the misses of its cache overlap. */
#ifndef NODE_STORE_PREFETCH_H
#define NODE_STORE_PREFETCH_H

#include <stddef.h>

#define PREFETCH_LINE_BYTES 64
#define PREFETCH_BYTES_MAX 2048 /* the processor continues a longer read by itself */

static inline void prefetch_bytes(const void *p, size_t n)
{
	for (size_t at = 0; at < n && at < PREFETCH_BYTES_MAX; at += PREFETCH_LINE_BYTES)
		__builtin_prefetch((const char *)p + at);
	__builtin_prefetch((const char *)p + n); /* p need not begin a line */
}

#endif
