/*
 * http_budget: the memory and the connections that all HTTP servers of a process share, and who gives way when they
 * run short.  Source: common/http/DESIGN, HTTP.
 *
 * A server cannot refuse an answer, because it does not know what the request has done.  So it only drops clients, and
 * the handler keeps to the marks below.
 */
#ifndef COMMON_HTTP_HTTP_BUDGET_H
#define COMMON_HTTP_HTTP_BUDGET_H

#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#define HTTP_BUDGET_ANSWERS_DEFAULT ((size_t)256 << 20)
#define HTTP_BUDGET_REQUESTS_DEFAULT ((size_t)512 << 20)
#define HTTP_BUDGET_SMALL_BYTES ((size_t)64 << 10) /* no request or answer up to this size is refused for its size */
#define HTTP_BUDGET_STALL_MS 2000

/* Eighths of answers_max.  Each kind of request finds room that the kinds before it cannot take. */
enum http_budget_mark {
	HTTP_BUDGET_STALLED_WRITES = 2, /* stalled clients keep up to so much of answers that cannot be repeated */
	HTTP_BUDGET_STALLED = 4,        /* above it, stalled clients are dropped */
	HTTP_BUDGET_BATCHES = 5,        /* reads of many megabytes begin only below it */
	HTTP_BUDGET_READS = 6,          /* reads get large answers only below it */
	HTTP_BUDGET_WRITES = 7,         /* writes that return items begin only below it */
	HTTP_BUDGET_ALL = 8,            /* above it, clients are dropped although they have not stalled yet */
};

struct http_server;

struct http_budget {
	/* Limits.  They may be changed after http_budget_init. */
	size_t answers_max, requests_max; /* bytes */
	unsigned connections_max;         /* by the limit of open files */
	unsigned stall_ms;                /* a client has stalled if it has not moved 64 KB in this time */
	const size_t *assembling;         /* NULL, or the bytes that the handler holds for unfinished answers */

	/* What is in use. */
	size_t unsent, requests; /* bytes */
	unsigned connections;

	/* Clients that had to give way. */
	uint64_t displaced; /* to a new connection */
	uint64_t dropped;   /* they did not read their answers */
	uint64_t refused;   /* there was no memory for their requests */

	/* private */
	LIST_HEAD(, http_server) servers;
	uint64_t awake_ms, ticked_ms; /* http_budget_now and the loop's clock, at the last tick */
};

void http_budget_init(struct http_budget *b); /* with the default limits.  b must outlive its servers */

static inline size_t http_budget_answers(const struct http_budget *b)
{
	return b->unsent + (b->assembling != NULL ? *b->assembling : 0);
}

static inline size_t http_budget_at(const struct http_budget *b, enum http_budget_mark mark)
{
	return b->answers_max / HTTP_BUDGET_ALL * mark;
}

static inline bool http_budget_below(const struct http_budget *b, enum http_budget_mark mark)
{
	return http_budget_answers(b) < http_budget_at(b, mark);
}

#endif
