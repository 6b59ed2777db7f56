#include "calls/metrics_page.h"

#include <openssl/crypto.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/mem.h"

#define FRESH_MS 1000

static void send_text(const struct metrics_page *p, struct http_req *req)
{
	if (p->text.n <= HTTP_ANSWER_BYTES_MAX)
		http_answer(req, 200, "text/plain; version=0.0.4", buf_view(&p->text));
	else
		http_answer(req, 500, "text/plain",
		            BYTES_LIT("the metrics are too large for one answer; `ddb metrics` prints them\n"));
}

static void collect_text(uv_work_t *w)
{
	struct metrics_page *p = w->data;

	buf_clear(&p->text);
	p->collect(p->arg, &p->text);
	/* libuv ends its threads only after OpenSSL has cleaned up at exit, too late to free their state. */
	OPENSSL_thread_stop();
}

/* An answer may let the next request of its connection in, which then joins the list. */
static void on_collected(uv_work_t *w, int status)
{
	struct metrics_page *p = w->data;

	(void)status;
	for (size_t i = 0; i < p->waiting_n; i++)
		send_text(p, p->waiting[i]);
	free(p->waiting);
	p->waiting = NULL;
	p->waiting_n = 0;
	p->fresh_until_ms = clock_ms() + FRESH_MS;
}

void metrics_page_answer(struct metrics_page *p, struct http_req *req)
{
	if (clock_ms() < p->fresh_until_ms) {
		send_text(p, req);
		return;
	}
	MEM_PUSH(p->waiting, p->waiting_n, req);
	if (p->waiting_n == 1) {
		p->work.data = p;
		uv_queue_work(p->loop, &p->work, collect_text, on_collected);
	}
}

void metrics_page_fini(struct metrics_page *p)
{
	while (p->waiting_n > 0)
		uv_run(p->loop, UV_RUN_ONCE);
	buf_fini(&p->text);
}
