#include "proxy.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "client/client_nearby.h"
#include "owners.h"
#include "read_only.h"
#include "respond.h"

struct job {
	STAILQ_ENTRY(job) link;
	struct http_req *req;
	void (*run)(struct job *j, struct client *c); /* in a thread; sets status and json */
	char *endpoint, *op, *home;
	struct buf key_id, region; /* of an upstream_owner */
	struct bytes body;         /* req's */
	int status;
	struct buf json;
};

struct worker { /* what one thread works with */
	uv_work_t work;
	struct proxy *proxy;
	struct client *client; /* NULL until it is needed */
	struct job *job;       /* NULL: the worker is free */
};

struct proxy {
	uv_loop_t *loop;
	const struct client *first;
	uint64_t timeout_ms;
	struct worker workers[PROXY_THREADS];
	STAILQ_HEAD(, job) queue;
	size_t queued;
};

/* --- in a thread */

/* Such as CancellationReasons, and the Item of a failed condition. */
static void copy_details(struct json_write *w, struct bytes error)
{
	static const char *const own[] = { "__type", "message", "Message", "unknown" };
	struct json_read r;
	bool is_object;

	json_read_init(&r, error, JSON_DEPTH_MAX);
	is_object = json_read_next(&r) == JSON_OBJECT;
	while (is_object && json_read_next(&r) == JSON_KEY) {
		struct bytes name = r.str, value;

		json_read_next(&r);
		if (json_read_raw(&r, &value) && !bytes_among(name, own, ARRAY_LEN(own))) {
			json_write_key(w, name);
			json_write_raw(w, value);
		}
	}
	json_read_fini(&r);
}

/* A redirect, or the error page of a proxy, is no answer of the API. */
static void fail_job(struct job *j, const struct client_answer *a)
{
	bool is_of_api = a->status >= 400 && a->status < 600 && a->type[0] != '\0';
	char *message = is_of_api ? mem_str(a->message) : mem_fmt("%s: %s", j->endpoint, a->message);
	struct json_write w = { .b = &j->json };

	j->status = is_of_api ? a->status : 502;
	json_write_object(&w);
	respond_put_message(&w, "__type", bytes_str(is_of_api ? a->type : "Unreachable"));
	respond_put_message(&w, "message", bytes_str(message));
	if (a->unknown && !read_only_allows(bytes_str(j->op), j->body))
		json_put_bool(&w, "unknown", true);
	if (is_of_api)
		copy_details(&w, buf_view(&a->body));
	json_write_object_end(&w);
	free(message);
}

static void run_call(struct job *j, struct client *c)
{
	struct client_answer a = { 0 };

	client_once(c);
	client_set_owner(c, buf_view(&j->key_id), buf_view(&j->region));
	j->status = client_call(c, j->op, j->body, &a);
	if (j->status == 200)
		buf_bytes(&j->json, buf_view(&a.body));
	else
		fail_job(j, &a);
	client_answer_fini(&a);
}

static void run_owners(struct job *j, struct client *c)
{
	struct buf tables = { 0 };

	j->status = 200;
	if (client_nearby_tables(j->home, &tables))
		owners_write(buf_view(&tables),
		             (struct upstream_owner){ client_key(c)->id, bytes_str(client_region(c)) }, &j->json);
	else
		fail_job(j, &(struct client_answer){ .message = "the cluster does not list its tables" });
	buf_fini(&tables);
}

static void run_job(uv_work_t *work)
{
	struct worker *w = work->data;
	struct job *j = w->job;
	const struct client_opts o = { .endpoint = j->endpoint, .timeout_ms = w->proxy->timeout_ms };

	if (w->client == NULL || strcmp(client_endpoint(w->client), j->endpoint) != 0) {
		client_close(w->client);
		client_open_beside(w->proxy->first, &o, &w->client);
	}
	if (w->client != NULL)
		j->run(j, w->client);
	else
		fail_job(j, &(struct client_answer){ .message = "ddb web cannot connect, and has printed why" });
}

/* --- in the loop */

static void free_job(struct job *j)
{
	free(j->endpoint);
	free(j->op);
	free(j->home);
	buf_fini(&j->key_id);
	buf_fini(&j->region);
	free(j);
}

static void on_job_done(uv_work_t *work, int status);

/* A request whose page has left while it waited is not sent. */
static void fill_worker(struct worker *w)
{
	struct proxy *p = w->proxy;
	struct job *j;

	while (w->job == NULL && (j = STAILQ_FIRST(&p->queue)) != NULL) {
		STAILQ_REMOVE_HEAD(&p->queue, link);
		p->queued--;
		if (http_hung_up(j->req)) {
			http_answer_never(j->req);
			free_job(j);
		} else {
			w->job = j;
			uv_queue_work(p->loop, &w->work, run_job, on_job_done);
		}
	}
}

static void on_job_done(uv_work_t *work, int status)
{
	struct worker *w = work->data;

	(void)status;
	respond_json(w->job->req, w->job->status, &w->job->json);
	free_job(w->job);
	w->job = NULL;
	fill_worker(w);
}

static void submit_job(struct proxy *p, struct job *j)
{
	if (p->queued == PROXY_QUEUE_MAX) {
		respond_error(j->req, 503, "Busy", "Too many requests wait for %s; this one was not sent.",
		              j->endpoint);
		free_job(j);
		return;
	}
	STAILQ_INSERT_TAIL(&p->queue, j, link);
	p->queued++;
	for (size_t i = 0; i < PROXY_THREADS; i++)
		fill_worker(&p->workers[i]);
}

void proxy_call(struct proxy *p, struct http_req *req, const struct upstream *u, struct upstream_owner as,
                struct bytes op)
{
	struct job *j = mem_new(sizeof *j);

	*j = (struct job){ .req = req, .run = run_call, .endpoint = mem_str(upstream_endpoint(u)) };
	j->op = mem_copy(op.p, op.n);
	j->body = http_msg(req)->body;
	buf_bytes(&j->key_id, as.key_id);
	buf_bytes(&j->region, as.region);
	submit_job(p, j);
}

void proxy_list_owners(struct proxy *p, struct http_req *req, const struct upstream *u)
{
	struct job *j = mem_new(sizeof *j);

	*j = (struct job){ .req = req, .run = run_owners, .endpoint = mem_str(upstream_endpoint(u)) };
	j->home = mem_str(u->home);
	submit_job(p, j);
}

struct proxy *proxy_new(uv_loop_t *loop, const struct client *first, uint64_t timeout_ms)
{
	struct proxy *p = mem_new(sizeof *p);

	*p = (struct proxy){ .loop = loop, .first = first, .timeout_ms = timeout_ms };
	STAILQ_INIT(&p->queue);
	for (size_t i = 0; i < PROXY_THREADS; i++)
		p->workers[i] = (struct worker){ .work.data = &p->workers[i], .proxy = p };
	return p;
}

void proxy_free(struct proxy *p)
{
	for (size_t i = 0; i < PROXY_THREADS; i++)
		client_close(p->workers[i].client);
	free(p);
}
