#include "serve.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/log_queue.h"
#include "base/signals.h"
#include "http/http.h"
#include "lister.h"
#include "worker.h"

struct serving {
	struct daemon *d;
	struct trigger t;
	struct worker *workers;
	size_t workers_n;
	struct http_server *http;
	uv_async_t stopped;
	bool has_stopped;
};

static void on_request(struct http_req *req, void *arg)
{
	const struct httpmsg *m = http_msg(req);
	int status = !bytes_is(m->method, "GET") ? 405 : bytes_is(m->path, "/metrics") ? 200 : 404;
	struct buf out = { 0 };

	if (status == 200)
		trigger_metrics(arg, &out);
	http_answer(req, status, status == 200 ? "text/plain; version=0.0.4" : NULL, buf_view(&out));
	buf_fini(&out);
}

static int listen_at(struct serving *s, const struct endpoint *e)
{
	s->http = http_listen(&s->d->loop, &(struct http_options){ .host = e->host, .port = e->port }, on_request,
	                      &s->t);
	if (s->http == NULL)
		return DDB_EXIT_USAGE;
	log_info("metrics at http://%s:%d/metrics", endpoint_local(e->host), http_port(s->http));
	return 0;
}

static bool start_thread(pthread_t *thread, void *(*run)(void *), void *arg)
{
	if (signals_start_thread(thread, NULL, SIGPIPE, run, arg)) /* see out.h */
		return true;
	log_err("cannot start a thread: %m; lower --concurrency");
	return false;
}

static void *run_threads(void *arg)
{
	struct serving *s = arg;
	size_t n = 0;

	while (n < s->workers_n && start_thread(&s->workers[n].thread, worker_run, &s->workers[n]))
		n++;
	if (n < s->workers_n)
		trigger_stop(&s->t, DDB_EXIT_IO);
	lister_run(&s->t);
	while (n > 0)
		pthread_join(s->workers[--n].thread, NULL);
	trigger_save(&s->t);
	uv_async_send(&s->stopped);
	return NULL;
}

/* A daemon that is told to stop has done its job.  With --once the exit code says whether all was delivered. */
static int exit_code(const struct trigger *t)
{
	if (t->code != 0 || !t->o->once)
		return t->code;
	if (t->counts.gaps.v > 0)
		return DDB_EXIT_WINDOW;
	return t->counts.given_up.v > 0 || !shards_reached_goal(&t->shards) ? DDB_EXIT_INCOMPLETE : DDB_EXIT_DONE;
}

static void on_stopped(uv_async_t *stopped)
{
	struct serving *s = stopped->data;

	s->has_stopped = true;
	daemon_end(s->d, exit_code(&s->t));
}

static void drain(void *arg)
{
	struct serving *s = arg;

	daemon_linger(s->d, s->t.o->function.timeout_ms + s->t.o->where.timeout_ms);
	trigger_stop(&s->t, DDB_EXIT_DONE);
}

static int run(struct serving *s)
{
	pthread_t thread;
	int code = DDB_EXIT_IO;

	uv_async_init(&s->d->loop, &s->stopped, on_stopped);
	s->stopped.data = s;
	daemon_ready(s->d); /* first, so that no command inherits its descriptor */
	if (start_thread(&thread, run_threads, s)) {
		code = daemon_run(s->d, drain, s);
		if (!s->has_stopped)
			log_queue_exit(code); /* a second signal: like a crash, this kills the commands */
		pthread_join(thread, NULL);
	}
	uv_close((uv_handle_t *)&s->stopped, NULL);
	return code;
}

int serve(struct daemon *d, const struct trigger_opts *o, const struct endpoint *metrics)
{
	struct serving s = { .d = d, .t.lock = LOCK_INIT, .workers = mem_new(o->workers * sizeof *s.workers) };
	int code = 0;

	while (code == 0 && s.workers_n < o->workers)
		code = worker_open(&s.workers[s.workers_n++], &s.t, o, s.workers[0].source.client);
	/* The start may wait for long, and a signal may end it at any point.  So the handlers come after it. */
	if (code == 0)
		code = trigger_open(&s.t, o, s.workers[0].source.client);
	if (code == 0)
		code = daemon_open_alone(d, "ddb-trigger");
	if (code == 0 && metrics != NULL)
		code = listen_at(&s, metrics);
	if (code == 0)
		code = run(&s);
	http_free(s.http);
	daemon_close(d);
	trigger_close(&s.t);
	while (s.workers_n > 0)
		worker_close(&s.workers[--s.workers_n]);
	free(s.workers);
	return code;
}
