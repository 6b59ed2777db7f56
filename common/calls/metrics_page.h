/*
 * metrics_page: answers requests for /metrics with a text that takes time to collect.
 * A thread of libuv's pool collects it, so the loop goes on.  Requests that arrive meanwhile get the same text, and so
 * do those of the next second.  Thus the cost to the cluster does not grow with the number of readers.
 */
#ifndef COMMON_CALLS_METRICS_PAGE_H
#define COMMON_CALLS_METRICS_PAGE_H

#include "http/http.h"

#define METRICS_PAGE_WAIT_MS 2000 /* for processes that hang; Prometheus waits 10 s by default */

struct metrics_page { /* zeroed, with the first three members set */
	uv_loop_t *loop;
	void (*collect)(void *arg, struct buf *out); /* runs in another thread, and may block */
	void *arg;
	/* private */
	uv_work_t work;
	struct http_req **waiting; /* while there are some, text belongs to that thread */
	size_t waiting_n;
	struct buf text;
	uint64_t fresh_until_ms;
};

void metrics_page_answer(struct metrics_page *p, struct http_req *req); /* now or later */
/* Call it outside the loop, before http_free.  It runs the loop until all requests are answered. */
void metrics_page_fini(struct metrics_page *p);

#endif
