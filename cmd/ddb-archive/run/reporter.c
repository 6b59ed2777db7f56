#include "run/reporter.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/condvar.h"
#include "base/log.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "cli/meter.h"
#include "data/attr.h"
#include "format/progress.h"
#include "format/workers.h"

#define EVERY_US 500000
#define ANSWER_MS 1000

struct reporter {
	const struct archive *a;
	struct reporter_subject subject;
	uint64_t before; /* the bytes of earlier work */
	struct progress last;
	struct meter meter;
	struct rpc *link; /* opened for the first report */
	pthread_t thread;
	pthread_mutex_t lock; /* guards closing */
	pthread_cond_t woken;
	bool closing;
};

static void tell_autoadmin(struct reporter *r, struct progress now)
{
	const struct reporter_subject *s = &r->subject;
	char *job = s->kind != NULL ? mem_fmt("%s/%s", s->kind, s->id) : mem_str("");
	struct rpc_admin q = { .answer_ms = ANSWER_MS };
	struct item_build b;

	item_build_init(&b);
	item_build_item(&b);
	attr_put_str(&b, "Job", job);
	attr_put_u64(&b, "Done", now.done);
	attr_put_u64(&b, "Total", now.total);
	attr_put_bool(&b, "Moved", now.done != r->last.done);
	attr_put_bool(&b, "Waits", s->is_queued || now.waits);
	item_build_close(&b);
	q.request = admin_job_progress(item_build_view(&b));
	if (r->link == NULL)
		r->link = rpc_open(r->a->home, &r->a->cluster);
	rpc_admin_tell(r->link, &r->a->cluster, &q);
	item_build_fini(&b);
	free(job);
}

static void report(struct reporter *r)
{
	struct progress now = progress_get();
	struct buf text = { 0 };

	now.done -= r->before;
	now.total -= r->before;
	meter_put(&r->meter, now.done, now.total, clock_ms(), &text);
	if (r->subject.shown != NULL)
		log_progress("%s: %.*s", r->subject.shown, BYTES_ARG(text));
	if (r->subject.kind != NULL || now.done != r->last.done)
		tell_autoadmin(r, now);
	r->last = now;
	buf_fini(&text);
}

static bool rest(struct reporter *r)
{
	bool closing;

	pthread_mutex_lock(&r->lock);
	while (!r->closing && condvar_wait_us(&r->woken, &r->lock, EVERY_US))
		;
	closing = r->closing;
	pthread_mutex_unlock(&r->lock);
	return !closing;
}

static void *run_thread(void *arg)
{
	struct reporter *r = arg;

	log_mute(true); /* the work itself reports a cluster that does not answer */
	while (rest(r))
		report(r);
	if (r->subject.shown != NULL)
		log_progress("%s", "");
	rpc_close(r->link);
	return NULL;
}

static void free_reporter(struct reporter *r)
{
	pthread_cond_destroy(&r->woken);
	pthread_mutex_destroy(&r->lock);
	free(r);
}

struct reporter *reporter_open(const struct archive *a, struct reporter_subject subject)
{
	struct reporter *r = mem_new(sizeof *r);

	*r = (struct reporter){
		.a = a, .subject = subject, .before = progress_get().done, .meter.first_ms = clock_ms()
	};
	if (!log_wants(LOG_LEVEL_WARN)) /* --quiet */
		r->subject.shown = NULL;
	pthread_mutex_init(&r->lock, NULL);
	condvar_init(&r->woken);
	if (workers_start_thread(&r->thread, run_thread, r))
		return r;
	free_reporter(r);
	return NULL;
}

void reporter_close(struct reporter *r)
{
	if (r == NULL)
		return;
	pthread_mutex_lock(&r->lock);
	r->closing = true;
	pthread_cond_signal(&r->woken);
	pthread_mutex_unlock(&r->lock);
	pthread_join(r->thread, NULL);
	free_reporter(r);
}
