#include "proxy.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "client/client_nearby.h"
#include "owners.h"
#include "reading.h"
#include "respond.h"

struct errand {
	STAILQ_ENTRY(errand) link;
	struct http_req *req;
	void (*run)(struct errand *e, struct client *c); /* in a thread; sets status and json */
	char *endpoint, *op, *home;
	struct buf key_id, region; /* of a site_owner */
	struct bytes body;         /* req's */
	int status;
	struct buf json;
};

struct lane { /* what one thread works with */
	uv_work_t work;
	struct proxy *proxy;
	struct client *client; /* NULL until it is needed */
	struct errand *errand; /* NULL: the lane is free */
};

struct proxy {
	uv_loop_t *loop;
	const struct client *first;
	uint64_t timeout_ms;
	struct lane lanes[PROXY_THREADS];
	STAILQ_HEAD(, errand) queue;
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
static void fail_errand(struct errand *e, const struct client_answer *a)
{
	bool is_of_api = a->status >= 400 && a->status < 600 && a->type[0] != '\0';
	char *message = is_of_api ? mem_str(a->message) : mem_fmt("%s: %s", e->endpoint, a->message);
	struct json_write w = { .b = &e->json };

	e->status = is_of_api ? a->status : 502;
	json_write_object(&w);
	respond_put_message(&w, "__type", bytes_str(is_of_api ? a->type : "Unreachable"));
	respond_put_message(&w, "message", bytes_str(message));
	if (a->unknown && !reading_only(bytes_str(e->op), e->body))
		json_put_bool(&w, "unknown", true);
	if (is_of_api)
		copy_details(&w, buf_view(&a->body));
	json_write_object_end(&w);
	free(message);
}

static void run_call(struct errand *e, struct client *c)
{
	struct client_answer a = { 0 };

	client_once(c);
	client_set_owner(c, buf_view(&e->key_id), buf_view(&e->region));
	e->status = client_call(c, e->op, e->body, &a);
	if (e->status == 200)
		buf_bytes(&e->json, buf_view(&a.body));
	else
		fail_errand(e, &a);
	client_answer_fini(&a);
}

static void run_owners(struct errand *e, struct client *c)
{
	struct buf tables = { 0 };

	e->status = 200;
	if (client_nearby_tables(e->home, &tables))
		owners_write(buf_view(&tables), (struct site_owner){ client_key(c)->id, bytes_str(client_region(c)) },
		             &e->json);
	else
		fail_errand(e, &(struct client_answer){ .message = "the cluster does not list its tables" });
	buf_fini(&tables);
}

static void run_errand(uv_work_t *work)
{
	struct lane *l = work->data;
	struct errand *e = l->errand;
	const struct client_opts o = { .endpoint = e->endpoint, .timeout_ms = l->proxy->timeout_ms };

	if (l->client == NULL || strcmp(client_endpoint(l->client), e->endpoint) != 0) {
		client_close(l->client);
		client_open_beside(l->proxy->first, &o, &l->client);
	}
	if (l->client != NULL)
		e->run(e, l->client);
	else
		fail_errand(e, &(struct client_answer){ .message = "ddb web cannot connect, and has printed why" });
}

/* --- in the loop */

static void free_errand(struct errand *e)
{
	free(e->endpoint);
	free(e->op);
	free(e->home);
	buf_fini(&e->key_id);
	buf_fini(&e->region);
	free(e);
}

static void on_errand_done(uv_work_t *work, int status);

/* A request whose page has left while it waited is not sent. */
static void fill_lane(struct lane *l)
{
	struct proxy *p = l->proxy;
	struct errand *e;

	while (l->errand == NULL && (e = STAILQ_FIRST(&p->queue)) != NULL) {
		STAILQ_REMOVE_HEAD(&p->queue, link);
		p->queued--;
		if (http_hung_up(e->req)) {
			http_answer_never(e->req);
			free_errand(e);
		} else {
			l->errand = e;
			uv_queue_work(p->loop, &l->work, run_errand, on_errand_done);
		}
	}
}

static void on_errand_done(uv_work_t *work, int status)
{
	struct lane *l = work->data;

	(void)status;
	respond_json(l->errand->req, l->errand->status, &l->errand->json);
	free_errand(l->errand);
	l->errand = NULL;
	fill_lane(l);
}

static void submit_errand(struct proxy *p, struct errand *e)
{
	if (p->queued == PROXY_QUEUE_MAX) {
		respond_error(e->req, 503, "Busy", "Too many requests wait for %s; this one was not sent.",
		              e->endpoint);
		free_errand(e);
		return;
	}
	STAILQ_INSERT_TAIL(&p->queue, e, link);
	p->queued++;
	for (size_t i = 0; i < PROXY_THREADS; i++)
		fill_lane(&p->lanes[i]);
}

void proxy_call(struct proxy *p, struct http_req *req, const struct site *s, struct site_owner as, struct bytes op)
{
	struct errand *e = mem_new(sizeof *e);

	*e = (struct errand){ .req = req, .run = run_call, .endpoint = mem_str(site_endpoint(s)) };
	e->op = mem_copy(op.p, op.n);
	e->body = http_msg(req)->body;
	buf_bytes(&e->key_id, as.key_id);
	buf_bytes(&e->region, as.region);
	submit_errand(p, e);
}

void proxy_list_owners(struct proxy *p, struct http_req *req, const struct site *s)
{
	struct errand *e = mem_new(sizeof *e);

	*e = (struct errand){ .req = req, .run = run_owners, .endpoint = mem_str(site_endpoint(s)) };
	e->home = mem_str(s->home);
	submit_errand(p, e);
}

struct proxy *proxy_new(uv_loop_t *loop, const struct client *first, uint64_t timeout_ms)
{
	struct proxy *p = mem_new(sizeof *p);

	*p = (struct proxy){ .loop = loop, .first = first, .timeout_ms = timeout_ms };
	STAILQ_INIT(&p->queue);
	for (size_t i = 0; i < PROXY_THREADS; i++)
		p->lanes[i] = (struct lane){ .work.data = &p->lanes[i], .proxy = p };
	return p;
}

void proxy_free(struct proxy *p)
{
	for (size_t i = 0; i < PROXY_THREADS; i++)
		client_close(p->lanes[i].client);
	free(p);
}
