#include "worker.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/condvar.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/out.h"
#include "base/text.h"
#include "failure.h"
#include "json/json_member.h"
#include "mapping/answer.h"

#define IDLE_MS_MAX 60000

int worker_open(struct worker *w, struct trigger *t, const struct trigger_opts *o, const struct client *first)
{
	int code;

	*w = (struct worker){ .t = t };
	code = function_open(&w->function, &o->function);
	if (code == 0)
		code = source_open(&w->source, first, &o->where);
	if (code == 0)
		client_once(w->source.client); /* a shard that waits for its retry needs no worker */
	return code;
}

void worker_close(struct worker *w)
{
	function_close(&w->function);
	source_close(&w->source);
}

/* --- reading */

static void read_failed(struct worker *w, struct shard *x)
{
	struct trigger *t = w->t;
	bool trimmed = w->source.code == DDB_EXIT_WINDOW;
	struct shards_position next = trimmed ? source_after_gap(&w->source, t->shards.arn, x) : x->unread;

	metrics_add(&t->counts.read_errors, 1);
	if (trimmed)
		trigger_report_gap(t, "the next records are no longer in the stream; continuing with the first "
		                      "available record after them");
	else
		trigger_endure(t, &x->failing_ms, w->source.code, x->id, w->source.why);
	pthread_mutex_lock(&t->mutex);
	shards_read_failed(x, next, clock_ms());
	t->changes += trimmed;
	pthread_mutex_unlock(&t->mutex);
}

static void read_page(struct worker *w, struct shard *x)
{
	const struct client_stream_page *p = &w->source.page;
	struct trigger *t = w->t;
	struct event_record **kept;
	uint64_t now_ms;
	size_t n = 0;

	if (!source_read(&w->source, t->shards.arn, x)) {
		read_failed(w, x);
		return;
	}
	x->failing_ms = 0;
	kept = mem_new(p->n * sizeof *kept);
	for (size_t i = 0; i < p->n; i++) {
		kept[n] = event_record_new(&p->v[i], t->shards.arn);
		if (filter_passes(&t->o->filter, kept[n]->text))
			n++;
		else
			free(kept[n]);
	}
	metrics_add(&t->counts.filtered, p->n - n);
	now_ms = clock_ms();
	pthread_mutex_lock(&t->mutex);
	for (size_t i = 0; i < n; i++)
		queue_add(x->queue, kept[i], now_ms);
	shards_read(&t->shards, x, p, now_ms);
	t->changes += p->n > 0 || p->iterator == NULL;
	if (p->iterator == NULL)
		pthread_cond_signal(&t->news);
	pthread_mutex_unlock(&t->mutex);
	free(kept);
}

/* --- calling */

struct outcome {
	bool reached;
	size_t successes; /* records at the start of the batch */
	const char *why;  /* the others have failed */
};

static enum function_end call(struct worker *w, struct event_batch b)
{
	struct trigger *t = w->t;
	bool remote = t->o->function.url != NULL;
	uint64_t begun_us = clock_us();
	struct buf event = { 0 };
	enum function_end end;

	event_write(&event, b);
	pthread_mutex_lock(&t->mutex);
	if (remote)
		lock_begin_request(&t->lock, t->o->function.timeout_ms);
	pthread_mutex_unlock(&t->mutex);
	end = function_call(&w->function, buf_view(&event), t->lock.fd);
	pthread_mutex_lock(&t->mutex);
	if (remote)
		lock_end_request(&t->lock);
	if (end != FUNCTION_UNREACHED)
		t->unreached_ms = 0;
	pthread_mutex_unlock(&t->mutex);
	if (end != FUNCTION_UNREACHED)
		metrics_observe(&t->counts.call_us, clock_us() - begun_us);
	buf_fini(&event);
	return end;
}

/* Without --report-batch-item-failures, Lambda ignores the answer, and so loses these records without a word. */
static void warn_of_answer(struct trigger *t, struct bytes answer, struct event_batch b)
{
	struct bytes list;
	const char *why;
	bool warned;

	if (!json_member(answer, "batchItemFailures", &list) || answer_successes(answer, b, &why) == b.n)
		return;
	pthread_mutex_lock(&t->mutex);
	warned = t->warned_of_answer;
	t->warned_of_answer = true;
	pthread_mutex_unlock(&t->mutex);
	if (!warned)
		log_warn("the function reports batchItemFailures, which are ignored without "
		         "--report-batch-item-failures");
}

/* A runtime of Lambda answers null for a function that returns nothing.  Other servers often have no body. */
static void warn_of_empty_answer(struct worker *w, struct event_batch b)
{
	struct trigger *t = w->t;
	bool speak;

	pthread_mutex_lock(&t->mutex);
	speak = !t->warned_of_empty || function_is_invoke(&w->function);
	t->warned_of_empty = true;
	pthread_mutex_unlock(&t->mutex);
	if (speak)
		log_warn("%s sent an empty response for SequenceNumber %s to %s, which is treated as success.  AWS SAM "
		         "does this after a timeout: use --empty-answer failure to repeat such calls, or success to "
		         "accept them",
		         t->o->function.url, b.v[0]->sequence, b.v[b.n - 1]->sequence);
}

/* False: the trigger stops. */
static bool print_output(struct trigger *t, struct bytes output)
{
	int code;

	pthread_mutex_lock(&t->output);
	code = out_write(output);
	pthread_mutex_unlock(&t->output);
	if (code != 0)
		trigger_stop(t, code);
	return code == 0;
}

static struct outcome deliver(struct worker *w, struct event_batch b)
{
	struct trigger *t = w->t;
	struct buf *answer = &w->function.answer.body;
	enum function_end end = call(w, b);
	struct outcome o = { .reached = end != FUNCTION_UNREACHED, .why = w->function.why };

	if (!o.reached)
		trigger_endure(t, &t->unreached_ms, DDB_EXIT_UNAVAILABLE, function_name(&t->o->function), o.why);
	if (!t->o->partial_failures && t->o->function.url == NULL && !answer->over &&
	    !print_output(t, buf_view(answer)))
		return (struct outcome){ .reached = false };
	if (end == FUNCTION_ANSWERED && function_is_doubtful(&w->function))
		warn_of_empty_answer(w, b);
	if (end == FUNCTION_ANSWERED && t->o->partial_failures) {
		text_decode(answer);
		o.successes = answer_successes(buf_view(answer), b, &o.why);
	} else if (end == FUNCTION_ANSWERED) {
		warn_of_answer(t, buf_view(answer), b);
		o.successes = b.n;
	}
	metrics_add(!o.reached          ? &t->counts.unreached
	            : o.successes < b.n ? &t->counts.failed
	                                : &t->counts.succeeded,
	            1);
	metrics_add(&t->counts.delivered, o.successes);
	if (o.reached && o.successes < b.n)
		log_warn("%s failed from SequenceNumber %s on (%zu of %zu records): %s", function_name(&t->o->function),
		         b.v[o.successes]->sequence, b.n - o.successes, b.n, o.why);
	return o;
}

/* The records stay in the queue, and so before the checkpoint, until the file has them. */
static void give_up(struct trigger *t, struct task task, struct event_batch b, unsigned calls, const char *why)
{
	const struct failure f = { function_name(&t->o->function), t->shards.arn, task.shard->id, b, calls, why };
	const char *path = t->o->on_failure;
	int code;

	pthread_mutex_lock(&t->files);
	code = path != NULL ? failure_append(path, &f) : 0;
	pthread_mutex_unlock(&t->files);
	if (code != 0) {
		trigger_stop(t, code);
		return;
	}
	log_err("discarded SequenceNumber %s to %s (batch size %zu), because of %s; %s%s", b.v[0]->sequence,
	        b.v[b.n - 1]->sequence, b.n, why != NULL ? "--max-retries" : "--max-record-age",
	        path != NULL ? "the batch is in " : "--on-failure FILE would keep such batches",
	        path != NULL ? path : "");
	metrics_add(&t->counts.given_up, b.n);
	pthread_mutex_lock(&t->mutex);
	queue_pass(task.shard->queue, task.lane, b.n);
	t->changes++;
	pthread_mutex_unlock(&t->mutex);
}

static void try_batch(struct worker *w, struct task task, const struct queue_batch *b)
{
	struct outcome o = deliver(w, b->records);
	struct event_batch rest = { b->records.v + o.successes, b->records.n - o.successes };
	struct queue *q = task.shard->queue;
	struct trigger *t = w->t;
	bool exhausted = false;

	pthread_mutex_lock(&t->mutex);
	queue_pass(q, task.lane, o.successes);
	t->changes += o.successes > 0;
	if (!o.reached)
		queue_defer(q, task.lane, clock_ms());
	else if (rest.n > 0)
		exhausted = queue_fail(q, task.lane, o.successes > 0, clock_ms());
	pthread_mutex_unlock(&t->mutex);
	if (exhausted)
		give_up(t, task, rest, b->attempts + 1, o.why);
}

/* The lane gets its next batch only when the checkpoint has this one, so a crash repeats at most one. */
static void do_batch(struct worker *w, struct task task, struct queue_batch b)
{
	struct trigger *t = w->t;

	if (b.expired)
		give_up(t, task, b.records, b.attempts, NULL);
	else
		try_batch(w, task, &b);
	free(b.records.v);
	trigger_save(t);
	pthread_mutex_lock(&t->mutex);
	queue_release(task.shard->queue, task.lane, clock_ms());
	pthread_mutex_unlock(&t->mutex);
}

/* --- the thread */

void *worker_run(void *worker)
{
	struct worker *w = worker;
	struct trigger *t = w->t;

	pthread_mutex_lock(&t->mutex);
	while (!t->stopping) {
		uint64_t now_ms = clock_ms();
		struct task task = tasks_next(&t->shards, &t->turn, now_ms);
		struct queue_batch b = { 0 };

		if (task.due_ms > now_ms) {
			if (t->o->once && task.due_ms == QUEUE_NEVER)
				pthread_cond_signal(&t->news);
			condvar_wait_us(&t->work, &t->mutex,
			                1000 * (task.due_ms - now_ms < IDLE_MS_MAX ? task.due_ms - now_ms
			                                                           : IDLE_MS_MAX));
			continue;
		}
		if (task.read)
			task.shard->reading = true;
		else
			b = queue_take(task.shard->queue, task.lane, clock_wall_us() / 1000);
		pthread_cond_signal(&t->work); /* another worker must look after the next task */
		pthread_mutex_unlock(&t->mutex);
		if (task.read)
			read_page(w, task.shard);
		else
			do_batch(w, task, b);
		pthread_mutex_lock(&t->mutex);
	}
	pthread_mutex_unlock(&t->mutex);
	return NULL;
}
