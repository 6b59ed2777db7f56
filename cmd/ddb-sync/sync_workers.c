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
#include "remote/data.h"

#define KEPT_BYTES_MAX ((size_t)2 << 20) /* of an answer's memory, for the next job */
#define TICK_US 200000
#define RETRY_MS 1000 /* after client_call has given up */
#define WARN_AFTER_MS 10000
#define WARN_EVERY_MS 60000
#define BURST_US 1000000 /* unused read units are kept for so long */

struct sync_workers {
	struct sync_workers_opts o;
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

int sync_workers_open(const struct sync_workers_opts *o, struct sync_workers **out)
{
	struct sync_workers *all = *out = mem_new(sizeof *all + o->n * sizeof *all->v);
	int code = 0;

	all->o = *o;
	all->paid_us = clock_us();
	pthread_mutex_init(&all->mutex, NULL);
	condvar_init(&all->changed);
	for (struct sync_worker *w = all->v; code == 0 && w < all->v + o->n; w++) {
		w->all = all;
		buf_init(&w->request, DATA_BODY_BYTES_MAX);
		item_build_init(&w->build);
		code = source_open(&w->stream, o->first[SYNC_SOURCE], o->server[SYNC_SOURCE]);
		w->client[SYNC_SOURCE] = w->stream.client;
		if (code == 0)
			code = client_open_beside(o->first[SYNC_TARGET], o->server[SYNC_TARGET],
			                          &w->client[SYNC_TARGET]);
	}
	return code;
}

void sync_workers_close(struct sync_workers *all)
{
	if (all == NULL)
		return;
	for (struct sync_worker *w = all->v; w < all->v + all->o.n; w++) {
		source_close(&w->stream);
		client_close(w->client[SYNC_TARGET]);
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
		if (w->answer.body.cap > KEPT_BYTES_MAX)
			client_answer_fini(&w->answer);
		pthread_mutex_lock(&all->mutex);
	}
	if (--all->running == 0)
		pthread_cond_broadcast(&all->changed);
	pthread_mutex_unlock(&all->mutex);
	return NULL;
}

int sync_workers_run(struct sync_workers *all, size_t n, bool (*job)(struct sync_worker *w, size_t i, void *arg),
                     void *arg)
{
	size_t started = 0;

	pthread_mutex_lock(&all->mutex);
	all->job = job;
	all->arg = arg;
	all->jobs = n;
	all->next = 0;
	all->code = 0;
	all->doubted = false;
	while (started < n && started < all->o.n) {
		errno = pthread_create(&all->v[started].thread, NULL, work, &all->v[started]);
		if (errno != 0) {
			log_err("cannot start a thread: %m; lower --parallel");
			all->code = DDB_EXIT_IO;
			break;
		}
		all->running = ++started;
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
	                        a->type[0] != '\0' ? a->type : client_endpoint(w->client[side]), a->message);
}

bool sync_worker_malformed(struct sync_worker *w, enum sync_side side, const char *op)
{
	return sync_worker_fail(w, DDB_EXIT_UNAVAILABLE, "%s: malformed response from the %s, %s", op,
	                        sync_side_names[side], client_endpoint(w->client[side]));
}

void sync_worker_served(struct sync_worker *w)
{
	w->served_ms = clock_ms();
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

	if (ms >= RETRY_MS && has_moved(w->client[side]))
		return sync_worker_fail(w, code, "the cluster of %s has another address now; run the command again",
		                        client_home(w->client[side]));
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

bool sync_worker_endure_stream(struct sync_worker *w, const struct sync_table *t)
{
	const struct source *s = &w->stream;

	if (may_pass(s->code, &s->answer))
		return endure(w, SYNC_SOURCE, s->code, s->why, wait_jitter(RETRY_MS));
	return sync_worker_fail(w, s->code == DDB_EXIT_NEGATIVE ? DDB_EXIT_WINDOW : s->code, "the stream of %s: %s",
	                        t->name[SYNC_SOURCE], s->why);
}

/* --- requests */

void sync_worker_begin(struct sync_worker *w)
{
	buf_clear(&w->request);
	w->w = (struct json_write){ .b = &w->request };
	json_write_object(&w->w);
}

/* To client_exit, a refusal after a lost answer may be the write's own doing.  Not so for whole items. */
static int exit_code(struct client_answer *a)
{
	a->repeated = false;
	return client_exit(a);
}

bool sync_worker_call(struct sync_worker *w, enum sync_side side, const struct sync_table *t, const char *op)
{
	struct client_answer *a = &w->answer;
	bool ok = true;

	json_write_object_end(&w->w);
	while (ok) {
		char *why;

		client_call(w->client[side], op, buf_view(&w->request), a);
		if (a->unknown || a->repeated)
			w->all->doubted = true;
		if (!may_pass(exit_code(a), a))
			return true;
		why = mem_fmt("%s: %s: %s", t->name[side],
		              a->type[0] != '\0' ? a->type : client_endpoint(w->client[side]), a->message);
		ok = endure(w, side, client_exit(a), why, wait_jitter(RETRY_MS));
		free(why);
	}
	return false;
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
