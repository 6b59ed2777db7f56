#include "sync_workers.h"

#include <errno.h>
#include <inttypes.h>
#include <math.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/condvar.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"
#include "home/home.h"
#include "os/descriptors.h"
#include "remote/data.h"

#define KEPT_BYTES_MAX ((size_t)2 << 20)    /* of an answer's memory, for the next job */
#define READER_BYTES_MAX ((size_t)64 << 10) /* the same for the many workers that only read shards */
#define DESCRIPTORS 8                       /* for each worker: its connections, and those of libcurl */
#define TICK_US 200000
#define RETRY_MS 50
#define RETRY_MS_MAX 2000
#define MOVED_MS 1000 /* after failures for so long, the home is asked for its address */
#define WARN_AFTER_MS 10000
#define WARN_EVERY_MS 60000
#define BURST_US 1000000 /* unused read units are kept for so long */

struct sync_workers {
	struct sync_workers_opts o;
	size_t opened;          /* of v */
	pthread_mutex_t mutex;  /* guards all below but v */
	pthread_cond_t changed; /* running, or code */
	bool (*job)(struct sync_worker *w, size_t i, void *arg);
	void *arg;
	size_t next, jobs, running;
	int code;
	uint64_t paid_us;    /* when the limit has paid for all units that were spent */
	double corrected_us; /* the sum of what answers have cost more than was reserved for them, or less */
	uint64_t warned_ms;
	_Atomic bool doubted;
	struct sync_worker v[];
};

struct sync_workers *sync_workers_new(const struct sync_workers_opts *o)
{
	size_t most = MAX(o->n, o->readers);
	struct sync_workers *all = mem_new(sizeof *all + most * sizeof *all->v);
	uint64_t descriptors = descriptors_raise_limit();

	all->o = *o;
	if (descriptors > 0)
		all->o.readers = MIN(o->readers, MAX(descriptors / DESCRIPTORS, 1));
	all->paid_us = clock_us();
	pthread_mutex_init(&all->mutex, NULL);
	condvar_init(&all->changed);
	return all;
}

/* The target's client does not retry by itself, because each attempt of a write needs the lease. */
static int open_worker(struct sync_workers *all, struct sync_worker *w)
{
	int code = 0;

	w->all = all;
	buf_init(&w->request, DATA_BODY_BYTES_MAX);
	item_build_init(&w->build);
	for (enum sync_side side = 0; code == 0 && side < SYNC_SIDES; side++)
		code = source_open(&w->stream[side], all->o.first[side], all->o.server[side]);
	if (code == 0)
		client_once(w->stream[SYNC_TARGET].client);
	return code;
}

void sync_workers_free(struct sync_workers *all)
{
	if (all == NULL)
		return;
	for (struct sync_worker *w = all->v; w < all->v + all->opened; w++) {
		source_close(&w->stream[SYNC_SOURCE]);
		source_close(&w->stream[SYNC_TARGET]);
		client_answer_fini(&w->answer);
		buf_fini(&w->request);
		item_build_fini(&w->build);
		batch_fini(&w->batch);
	}
	pthread_cond_destroy(&all->changed);
	pthread_mutex_destroy(&all->mutex);
	free(all);
}

/* --- steps */

static void free_large_answers(struct sync_worker *w)
{
	struct client_answer *answers[] = { &w->answer, &w->stream[SYNC_SOURCE].answer,
		                            &w->stream[SYNC_TARGET].answer };

	for (size_t i = 0; i < ARRAY_LEN(answers); i++)
		if (answers[i]->body.cap > (w < w->all->v + w->all->o.n ? KEPT_BYTES_MAX : READER_BYTES_MAX))
			client_answer_fini(answers[i]);
}

static void *work(void *arg)
{
	struct sync_worker *w = arg;
	struct sync_workers *all = w->all;

	pthread_mutex_lock(&all->mutex);
	while (all->code == 0 && all->next < all->jobs) {
		size_t i = all->next++;

		pthread_mutex_unlock(&all->mutex);
		sync_worker_served(w);
		all->job(w, i, all->arg);
		free_large_answers(w);
		pthread_mutex_lock(&all->mutex);
	}
	if (--all->running == 0)
		pthread_cond_broadcast(&all->changed);
	pthread_mutex_unlock(&all->mutex);
	return NULL;
}

static int run_jobs(struct sync_workers *all, size_t workers, size_t n,
                    bool (*job)(struct sync_worker *w, size_t i, void *arg), void *arg)
{
	size_t started = 0;

	pthread_mutex_lock(&all->mutex);
	all->job = job;
	all->arg = arg;
	all->jobs = n;
	all->next = 0;
	all->code = 0;
	all->doubted = false;
	while (all->code == 0 && all->opened < MIN(n, workers))
		all->code = open_worker(all, &all->v[all->opened++]);
	while (all->code == 0 && started < MIN(n, workers) &&
	       (errno = pthread_create(&all->v[started].thread, NULL, work, &all->v[started])) == 0)
		all->running = ++started;
	if (all->code == 0 && started == 0 && n > 0) { /* with fewer threads the step only takes longer */
		log_err("cannot start a thread: %m; raise the limit of processes");
		all->code = DDB_EXIT_IO;
	}
	while (all->running > 0) {
		if (!condvar_wait_us(&all->changed, &all->mutex, TICK_US)) {
			pthread_mutex_unlock(&all->mutex);
			all->o.tick(all->o.arg);
			pthread_mutex_lock(&all->mutex);
		}
	}
	pthread_mutex_unlock(&all->mutex);
	while (started > 0)
		pthread_join(all->v[--started].thread, NULL);
	return all->code;
}

int sync_workers_run(struct sync_workers *all, size_t n, bool (*job)(struct sync_worker *w, size_t i, void *arg),
                     void *arg)
{
	return run_jobs(all, all->o.n, n, job, arg);
}

int sync_workers_run_wide(struct sync_workers *all, size_t workers, size_t n,
                          bool (*job)(struct sync_worker *w, size_t i, void *arg), void *arg)
{
	return run_jobs(all, MIN(workers, all->o.readers), n, job, arg);
}

bool sync_workers_doubt(const struct sync_workers *all)
{
	return all->doubted;
}

/* False: the step has failed. */
static bool pause_unless_failed(struct sync_workers *all, uint64_t end_ms)
{
	bool ok;

	pthread_mutex_lock(&all->mutex);
	for (uint64_t now = clock_ms(); all->code == 0 && now < end_ms; now = clock_ms())
		condvar_wait_us(&all->changed, &all->mutex, (end_ms - now) * 1000);
	ok = all->code == 0;
	pthread_mutex_unlock(&all->mutex);
	return ok;
}

/* --- failures */

bool sync_worker_fail(struct sync_worker *w, int code, const char *fmt, ...)
{
	struct sync_workers *all = w->all;
	va_list ap;
	char *text;

	va_start(ap, fmt);
	text = mem_vfmt(fmt, ap);
	va_end(ap);
	pthread_mutex_lock(&all->mutex);
	if (all->code == 0) {
		log_err("%s", text);
		all->code = code;
		pthread_cond_broadcast(&all->changed);
	}
	pthread_mutex_unlock(&all->mutex);
	free(text);
	return false;
}

bool sync_worker_refused(struct sync_worker *w, enum sync_side side, const struct sync_table *t)
{
	const struct client_answer *a = &w->answer;

	return sync_worker_fail(w, client_exit(a), "%s %s: %s: %s", sync_side_names[side], t->name[side],
	                        a->type[0] != '\0' ? a->type : client_endpoint(w->stream[side].client), a->message);
}

bool sync_worker_malformed(struct sync_worker *w, enum sync_side side, const char *op)
{
	return sync_worker_fail(w, DDB_EXIT_UNAVAILABLE, "%s: malformed response from the %s, %s", op,
	                        sync_side_names[side], client_endpoint(w->stream[side].client));
}

void sync_worker_served(struct sync_worker *w)
{
	w->served_ms = clock_ms();
	w->failures = 0;
}

static bool has_moved(const struct client *c)
{
	char *url = client_home(c) != NULL ? home_endpoint(client_home(c)) : NULL;
	bool moved = url != NULL && strcmp(url, client_endpoint(c)) != 0;

	free(url);
	return moved;
}

static bool endure(struct sync_worker *w, enum sync_side side, int code, const char *why, uint64_t pause_ms)
{
	struct sync_workers *all = w->all;
	uint64_t now = clock_ms(), ms = now - w->served_ms;

	if (ms >= MOVED_MS && has_moved(w->stream[side].client))
		return sync_worker_fail(w, code, "the cluster of %s has another address now; run the command again",
		                        client_home(w->stream[side].client));
	if (ms >= all->o.timeout_ms && !(all->o.endless && code == DDB_EXIT_UNAVAILABLE))
		return sync_worker_fail(w, code, "the %s has not served a request for %" PRIu64 " s: %s",
		                        sync_side_names[side], ms / 1000, why);
	pthread_mutex_lock(&all->mutex);
	if (ms >= WARN_AFTER_MS && (all->warned_ms == 0 || now >= all->warned_ms + WARN_EVERY_MS)) {
		log_warn("waiting for the %s, for %" PRIu64 " s now: %s", sync_side_names[side], ms / 1000, why);
		all->warned_ms = now;
	}
	pthread_mutex_unlock(&all->mutex);
	return pause_unless_failed(all, now + pause_ms);
}

bool sync_worker_throttled(struct sync_worker *w, enum sync_side side, const struct sync_table *t, uint64_t pause_ms)
{
	char *why = mem_fmt("%s is throttled", t->name[side]);
	bool ok = endure(w, side, DDB_EXIT_UNAVAILABLE, why, pause_ms);

	free(why);
	return ok;
}

/* Somebody may be about to renew a key that has expired. */
static bool may_pass(int code, const struct client_answer *a)
{
	return (code == DDB_EXIT_UNAVAILABLE && a->status != 200) || strcmp(a->type, "ExpiredTokenException") == 0;
}

static uint64_t retry_pause_ms(struct sync_worker *w)
{
	return wait_jitter(wait_backoff(RETRY_MS, RETRY_MS_MAX, w->failures++));
}

bool sync_worker_endure_stream(struct sync_worker *w, enum sync_side side, const struct sync_table *t)
{
	const struct source *s = &w->stream[side];

	if (may_pass(s->code, &s->answer))
		return endure(w, side, s->code, s->why, retry_pause_ms(w));
	return sync_worker_fail(w, s->code == DDB_EXIT_NEGATIVE ? DDB_EXIT_WINDOW : s->code,
	                        "the stream of the %s %s: %s", sync_side_names[side], t->name[side], s->why);
}

/* --- requests */

void sync_worker_begin(struct sync_worker *w)
{
	buf_clear(&w->request);
	w->w = (struct json_write){ .b = &w->request };
	json_write_object(&w->w);
}

static bool attempt(struct sync_worker *w, enum sync_side side, const struct sync_table *t, const char *op, bool *again)
{
	struct client_answer *a = &w->answer;
	char *why;
	bool ok;

	client_call(w->stream[side].client, op, buf_view(&w->request), a);
	a->repeated = false; /* no request of a worker is refused because of its own earlier attempt */
	*again = may_pass(client_exit(a), a);
	if (!*again)
		return true;
	why = mem_fmt("%s: %s: %s", t->name[side],
	              a->type[0] != '\0' ? a->type : client_endpoint(w->stream[side].client), a->message);
	ok = endure(w, side, client_exit(a), why, retry_pause_ms(w));
	free(why);
	return ok;
}

bool sync_worker_call(struct sync_worker *w, enum sync_side side, const struct sync_table *t, const char *op)
{
	bool ok = true, again = true;

	json_write_object_end(&w->w);
	while (ok && again)
		ok = attempt(w, side, t, op, &again);
	return ok;
}

bool sync_worker_write(struct sync_worker *w, const struct sync_table *t, const char *op, bool *again)
{
	bool ok;

	json_write_object_end(&w->w);
	ok = attempt(w, SYNC_TARGET, t, op, again);
	if (w->answer.unknown)
		w->all->doubted = true;
	return ok;
}

/* --- read units */

uint64_t sync_workers_read_due(struct sync_workers *all)
{
	uint64_t due_ms;

	pthread_mutex_lock(&all->mutex);
	due_ms = all->paid_us / 1000;
	pthread_mutex_unlock(&all->mutex);
	return due_ms;
}

/* Take time from the limit, or give it back, under the mutex.  Returns when the limit has paid for earlier units. */
static uint64_t charge(struct sync_workers *all, double us)
{
	uint64_t now = clock_us(), due_us = all->paid_us + BURST_US < now ? now - BURST_US : all->paid_us;

	all->paid_us = (uint64_t)fmax(0, (double)due_us + us);
	return due_us;
}

static double cost_us(const struct sync_workers *all, double units)
{
	return units * 1e6 / (double)all->o.read_units;
}

/* Wait until the limit has paid for the earlier requests, whose answers correct their cost meanwhile.  False: stop. */
static bool reserve(struct sync_workers *all, uint64_t units)
{
	double due_us, left_us;
	bool ok;

	if (all->o.read_units == 0)
		return pause_unless_failed(all, 0);
	pthread_mutex_lock(&all->mutex);
	due_us = (double)charge(all, cost_us(all, (double)units)) - all->corrected_us;
	while (all->code == 0 && (left_us = due_us + all->corrected_us - (double)clock_us()) >= 1)
		condvar_wait_us(&all->changed, &all->mutex, (uint64_t)left_us);
	ok = all->code == 0;
	pthread_mutex_unlock(&all->mutex);
	return ok;
}

bool sync_worker_read(struct sync_worker *w, enum sync_side side, const struct sync_table *t, const char *op,
                      uint64_t expected_units)
{
	uint64_t now = clock_ms();

	if (side == SYNC_SOURCE) {
		json_put_str(&w->w, "ReturnConsumedCapacity", "TOTAL");
		w->reserved_units = expected_units;
		if (!reserve(w->all, expected_units))
			return false;
		w->served_ms += clock_ms() - now; /* that was no fault of the server */
	}
	return sync_worker_call(w, side, t, op) && (w->answer.status == 200 || sync_worker_refused(w, side, t));
}

void sync_worker_spend(struct sync_worker *w, struct sync_table *t, double units)
{
	struct sync_workers *all = w->all;
	double us;

	t->read_milliunits += (uint64_t)(units * 1000);
	if (all->o.read_units == 0)
		return;
	us = cost_us(all, units - (double)w->reserved_units);
	pthread_mutex_lock(&all->mutex);
	charge(all, us);
	all->corrected_us += us;
	pthread_cond_broadcast(&all->changed);
	pthread_mutex_unlock(&all->mutex);
}
